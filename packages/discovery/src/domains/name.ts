import { domainToASCII, domainToUnicode } from 'node:url'
import { domainError } from './errors.ts'

/** Matches a name with at least two labels and a letter in the last one, which excludes IP addresses and local names. */
const NAME = /^(?=.{4,253}$)(?:[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?\.)+(?=[^.]*[a-z])[a-z0-9-]{2,63}$/

/** Alphabets whose letters can be confused with each other. CJK is omitted, because CJK names often include Latin letters. */
const ALPHABETS = ['Latin', 'Greek', 'Cyrillic', 'Armenian', 'Cherokee', 'Coptic', 'Georgian', 'Hebrew']
const alphabets = ALPHABETS.map((name) => new RegExp(`\\p{Script=${name}}`, 'u'))
const OTHER = new RegExp(
  `[^\\P{L}\\p{scx=Han}\\p{scx=Hira}\\p{scx=Kana}\\p{scx=Hang}\\p{scx=Bopo}${ALPHABETS.map((name) => `\\p{Script=${name}}`).join('')}]`,
  'u',
)

/** A quick test of whether user input could be a domain name. `parseDomainName` does the full validation. */
export function isDomainLike(text: string): boolean {
  return text.length <= 256 && /^[^\s/:?#@\\]+\.[^\s/:?#@\\.]{2,}\.?$/u.test(hostOf(text))
}

/** Removes what a browser's address bar adds to a domain name. */
function hostOf(text: string): string {
  return text.trim().replace(/^https?:\/\/|\/$/gi, '')
}

/**
 * Validates a domain name and returns it in lowercase ASCII (Punycode).
 * @throws AskeeError `domain/name`, `domain/look-alike`
 */
export function parseDomainName(text: string): string {
  const name = isDomainLike(text) ? domainToASCII(hostOf(text).replace(/\.$/, '')) : ''
  if (!NAME.test(name)) {
    const problem = 'This is not an internet domain name. A domain name looks like example.org.'
    throw domainError('domain/name', problem)
  }
  const mixed = domainToUnicode(name).split('.').find(isMixed)
  if (mixed !== undefined) {
    const problem = `"${mixed}" mixes letters of several alphabets in one word, as lookalike names do. Its real name is ${name}. Type the name by hand instead of copying it.`
    throw domainError('domain/look-alike', problem)
  }
  return name
}

/** The Unicode form of an internationalized domain name, or undefined for a plain ASCII name. */
export function toUnicodeDomain(domain: string): string | undefined {
  const name = domainToUnicode(domain)
  return name === domain ? undefined : name
}

function isMixed(label: string): boolean {
  return [...alphabets, OTHER].filter((alphabet) => alphabet.test(label)).length > 1
}

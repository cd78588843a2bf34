/**
 * Ignores white space, reply markers, letter case and look-alike characters in a copied code or link. Each format's parser
 * searches the result, and its own checksum or syntax decides what counts. Every step takes linear time.
 */
import { orUndefined } from './errors.ts'

/** Characters beyond this position are not searched. */
const MAX_SEARCHED_LENGTH = 4_194_304
/** How many occurrences of a prefix are examined. */
const MAX_CANDIDATES = 16
/** How many gaps in a reading are tried as the end of a code, because each costs a parse. The candidates share them equally. */
const MAX_GAPS = 512
/** Cyrillic, Greek and other characters that a keyboard layout or text recognition substitutes, and their ASCII twins. */
const LOOKALIKES = 'АВЕКМНОРСТХУавекмнорстхуΑΒΕΖΗΙΚΜΝΟΡΤΥΧοØø×ıİ−»│'
const TWINS = 'ABEKMHOPCTXYabekmhopctxyABEZHIKMNOPTYXo00xiI->|'

/** A part of a copied text that was not used. `text` never quotes the input, which may be secret. */
export interface CopyWarning {
  readonly code: 'damaged-address' | 'damaged-code' | 'damaged-share' | 'several-invitations'
  readonly text: string
}

/**
 * Searches the plausible readings of a text, and returns the results of the first reading that has any.
 * @param find receives a reading, in which each run of white space and reply markers is one space or one line feed
 */
export function searchCopiedText<T>(copied: string, find: (reading: string) => T[]): T[] {
  const text = copied.slice(0, MAX_SEARCHED_LENGTH)
  // Word processors turn two hyphens into one long dash.
  for (const reading of new Set([text, text.replace(/[–—]/g, '--')])) {
    const found = find(normalize(reading))
    if (found.length > 0) return found
  }
  return []
}

function normalize(text: string): string {
  return (
    text
      // Askee's own SVG pictures contain their link.
      .replace(/&amp;/g, '&')
      // One character at a time, because normalizing a run of combining marks takes quadratic time.
      .replace(/[^\t-~]/gu, (one) => TWINS[LOOKALIKES.indexOf(one)] ?? one.normalize('NFKC'))
      .replace(/[\0\p{Cf}]/gu, '')
      .replace(/\p{Pd}/gu, '-')
      .replace(/[\s>|]+/g, (gap) => (/[\r\n]/.test(gap) ? '\n' : ' '))
  )
}

/** Returns the capitals and digits that characters of Crockford's base32 stand for. */
export function foldBase32(text: string): string {
  return text.toUpperCase().replace(/O/g, '0').replace(/[IL]/g, '1').replace(/U/g, 'V')
}

/**
 * Finds the occurrences of a prefix in a reading, in any case and across gaps.
 * @param prefix in lower case, without characters that are special in a regular expression
 * @returns each prefix as written but without gaps, and the runs of URL characters between the gaps that follow it. The runs beyond
 *   its share of `MAX_GAPS` are joined
 */
export function findPrefixed(
  reading: string,
  prefix: string,
  maxLength: number,
): { prefix: string; pieces: string[] }[] {
  const letters = [...prefix].map((one) => (one === 'o' ? '[o0]' : /[il1]/.test(one) ? '[il1]' : one))
  const starts: RegExpExecArray[] = []
  for (const start of reading.matchAll(new RegExp(letters.join('\\s?'), 'gi')))
    if (starts.push(start) > MAX_CANDIDATES) break
  const maxGaps = Math.floor(MAX_GAPS / Math.min(starts.length, MAX_CANDIDATES))
  return starts.slice(0, MAX_CANDIDATES).map(({ 0: written, index }, i) => {
    const end = Math.min(starts[i + 1]?.index ?? reading.length, index + 2 * maxLength)
    const rest = /^[\w.~%/?=&+:\s-]*/.exec(reading.slice(index + written.length, end))?.[0] ?? ''
    const pieces = rest.trim().split(/\s/)
    if (pieces.length > maxGaps) pieces.push(pieces.splice(maxGaps).join(''))
    return { prefix: written.replace(/\s/g, ''), pieces }
  })
}

/**
 * Rejoins a wrapped code. The words after it look like more of it, so this parses the longest run of pieces that is valid.
 * @param parse throws or returns undefined for an invalid code
 */
export function parseLongestRun<T>(
  pieces: readonly string[],
  maxLength: number,
  parse: (code: string) => T | undefined,
): T | undefined {
  let run = ''
  let found: T | undefined
  for (const piece of pieces) {
    if (run.length >= maxLength) break
    run += piece
    if (piece !== '') found = orUndefined(() => parse(run)) ?? found
  }
  return found
}

/** Keeps the first item of each identity. */
export function distinctBy<T>(items: readonly T[], identify: (item: T) => string): T[] {
  const first = new Map<string, T>()
  for (const item of items) if (!first.has(identify(item))) first.set(identify(item), item)
  return [...first.values()]
}

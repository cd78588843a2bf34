import { type CopyWarning, distinctBy, foldBase32, searchCopiedText } from './copied-text.ts'

/** Matches a text that is only a code, once its gaps and dashes are removed. */
const BARE_CODE = /^[^\w.@/\\~]{0,4}([\dA-Z]{12})(@[\dOIL.:,;]{0,32}|@\d.{0,32})?[^\w@/\\]{0,4}$/i
/** Matches three groups of four characters, which may be wrapped, but not those within an ID, a path or a domain. */
const GROUPS =
  /(?<![\w/\\@]|\w[.-])(?=((?:[\dA-Z]\n?){4}(?:\s?-\s?| ?)(?:[\dA-Z]\n?){4}(?:\s?-\s?| ?)(?:[\dA-Z]\n?){3}[\dA-Z])(?![\w/\\]|[.-]\w|@[a-z]{2})(\s?@.{0,32}(?:\n.{0,32}){0,4})?)/gi
/** A digit on the next line continues a port of four digits only if no words follow it. */
const ADDRESS =
  /^\s?@\s?((?:[\d\n]{1,5} ?\. ?){3}[\d\n]{1,5}) ?:\s?(\d{1,3}\n\d{1,4}|\d{4}\n\d(?![ .]?\w)|\d{1,5})(?!\w)/
/** Matches, in a text without gaps, the codes whose characters could be mistaken for a pairing code. */
const OTHER_CODE = /askee:\/\/|#askee|askee:recovery|askee-fleet-/i
/** Matches the rest of a web address. A word in it, as in `/~lab2024group`, may have the shape of a code. */
const WEB_PATH = /(?:\/\/|\.[a-z]{2,24}\/)\S*/gi
const MAX_MATCHES = 10_000

export interface PairingCode {
  /** Twelve characters of Crockford's base32. */
  readonly characters: string
  /** The multiaddr of a long code. */
  readonly address: string | undefined
  /** Set if the address of a long code is damaged. */
  readonly warning?: CopyWarning
}

/** Returns the pairing code in a typed or pasted text, or undefined unless it has exactly one. */
export function parsePairingCode(text: string): PairingCode | undefined {
  const codes = listPairingCodes(text)
  return codes.length === 1 ? codes[0] : undefined
}

/** Finds the different pairing codes in a text: twelve characters, and optionally `@IPV4:PORT`. */
export function listPairingCodes(text: string): PairingCode[] {
  const codes = searchCopiedText(text, (reading) => {
    const compact = reading.replace(/\s/g, '')
    const [, characters, address] = BARE_CODE.exec(compact.replace(/-/g, '')) ?? []
    const bare = characters === undefined ? undefined : toCode(characters, address)
    if (bare !== undefined && bare.warning === undefined) return [bare]
    const found = OTHER_CODE.test(compact.replace(/=/g, ''))
      ? []
      : findInProse(reading.replace(WEB_PATH, '/'))
    return found.length > 0 || bare === undefined ? found : [bare]
  })
  return distinctBy(codes, ({ characters }) => characters)
}

/** Writes a code in the form that every release reads. */
export function formatPairingCode({ characters, address }: PairingCode): string {
  const [, , host, , port] = address?.split('/') ?? []
  return characters.replace(/.{4}(?=.)/g, '$&-') + (host === undefined ? '' : `@${host}:${port}`)
}

/** A pairing code has no checksum, so its shape must distinguish it from three words. Only the clearest shape in the text counts. */
function findInProse(reading: string): PairingCode[] {
  const byClarity: PairingCode[][] = [[], [], [], []]
  let count = 0
  for (const { 1: groups = '', 2: address, index } of reading.matchAll(GROUPS)) {
    if (++count > MAX_MATCHES) break
    const [isUpperCase, hasDashes] = [!/[a-z]/.test(groups), /-[^-]+-/.test(groups)]
    const isMixed = /\d\n?[a-z]|[a-z]\n?\d/i.test(groups)
    if (!isMixed && !(isUpperCase && hasDashes)) continue
    const end = index + groups.length
    const isSetOff =
      /(?:^|\n|[:("'<] ?|join )$/.test(reading.slice(Math.max(0, index - 5), index)) &&
      !/^ \w/.test(reading.slice(end, end + 2))
    const clarity = [hasDashes && isMixed, isUpperCase && isMixed, hasDashes || isSetOff, true].indexOf(true)
    byClarity[clarity]?.push(toCode(groups.replace(/[\s-]/g, ''), address))
  }
  return byClarity.find((codes) => codes.length > 0) ?? []
}

function toCode(typed: string, typedAddress: string | undefined): PairingCode {
  const characters = foldBase32(typed)
  if (typedAddress === undefined) return { characters, address: undefined }
  const [, host = '', port = ''] = ADDRESS.exec(foldBase32(typedAddress)) ?? []
  const octets = host.split('.').map((octet) => Number.parseInt(octet.replace(/\s/g, ''), 10))
  const number = Number(port.replace('\n', ''))
  if (octets.every((octet) => octet < 256) && number > 0 && number < 65_536)
    return { characters, address: `/ip4/${octets.join('.')}/tcp/${number}` }
  const text = 'The address after the @ is mistyped or cut off, so the local network is searched instead.'
  return { characters, address: undefined, warning: { code: 'damaged-address', text } }
}

/** Parsing and formatting of the text that people write and read. */
import type { Milliseconds } from './ids.ts'

const UNITS = [
  ['d', 86_400_000],
  ['h', 3_600_000],
  ['m', 60_000],
  ['s', 1000],
] as const
const AMOUNT = String.raw`(\d+(?:\.\d+)?)\s*`
const DURATION = new RegExp(
  String.raw`^(?:${AMOUNT}d\s*)?(?:${AMOUNT}h\s*)?(?:${AMOUNT}m(?:in)?\s*)?(?:${AMOUNT}s)?$`,
  'i',
)

/** Parses `45s`, `90m`, `1.5h` or `1h30m`. Returns 0 for any other text, including a number without a unit. */
export function parseDuration(text: string): Milliseconds {
  const amounts = DURATION.exec(text.trim())?.slice(1) ?? []
  return Math.round(UNITS.reduce((sum, [, length], i) => sum + Number(amounts[i] ?? 0) * length, 0))
}

/** Writes a duration, rounded to seconds, in a form that {@link parseDuration} reads: `45s`, `1h30m`, `48h`. */
export function formatDuration(duration: Milliseconds): string {
  let rest = Math.round(duration / 1000) * 1000
  const parts = UNITS.slice(1).map(([unit, length]) => {
    const amount = Math.floor(rest / length)
    rest -= amount * length
    return amount === 0 ? '' : `${amount}${unit}`
  })
  return parts.join('') || '0s'
}

/** Writes a number of bytes with three significant digits: `12 kB`, `1.5 GB`. */
export function formatDataSize(bytes: number): string {
  const rounded = Number(bytes.toPrecision(3))
  const power = Math.min(3, Math.floor(Math.log10(Math.max(1, rounded)) / 3))
  return `${rounded / 1000 ** power} ${['B', 'kB', 'MB', 'GB'][power]}`
}

/** Writes a rate in the unit of consents and internet lines: `0.96 Mbit/s`. */
export function formatBitRate(bytesPerSecond: number): string {
  return `${Number((Math.round(bytesPerSecond / 1250) / 100).toPrecision(3))} Mbit/s`
}

/** Like {@link formatDuration}, but durations below ten seconds have two decimals. */
export function formatCpuTime(duration: Milliseconds): string {
  return duration < 10_000 ? `${(duration / 1000).toFixed(2)}s` : formatDuration(duration)
}

/** Formats a number with its singular or plural noun: `1 node`, `2 nodes`, `0 replies`. */
export function formatCount(number: number, one: string, many = `${one}s`): string {
  return `${number} ${number === 1 ? one : many}`
}

/** The end of a node's ID, by which people compare it on every screen. Commands accept it in place of the whole ID. */
export function shortNodeId(node: string): string {
  return node.slice(-8)
}

/** The invisible characters that ordinary text needs. In a Latin, Greek or Cyrillic word, a joiner would only disguise it. */
const NEEDED = [
  // Joiners in Persian, in Indic scripts and in emoji.
  /(?<=[\p{L}\p{M}\p{Extended_Pictographic}\p{Emoji_Modifier}])(?<![\p{sc=Latn}\p{sc=Grek}\p{sc=Cyrl}])[\u200c\u200d]/u,
  /\u200c(?=\p{sc=Arab})/u,
  // Flags of regions, such as Scotland.
  /\u{1f3f4}[\u{e0061}-\u{e007a}]{5}\u{e007f}/u,
]
const INVISIBLE = new RegExp(
  String.raw`(${NEEDED.map(({ source }) => source).join('|')})|[\p{C}\p{Zl}\p{Zp}]`,
  'gu',
)

/** Replaces each control or invisible character, except where spelling or an emoji needs it. */
export function replaceInvisible(text: string, replace: (character: string) => string): string {
  return text.replace(INVISIBLE, (character, needed?: string) => needed ?? replace(character))
}

/** Escapes control and invisible characters, so that untrusted text is safe to print. */
export function escapeTerminalText(text: string): string {
  return replaceInvisible(text, (c) => `\\u{${c.codePointAt(0)?.toString(16)}}`)
}

/** Completes an address as a browser shows it, such as `münchen.example/über`, to an https URL in ASCII. Other text is unchanged. */
export function completeWebAddress(text: string): string {
  const typed = text.trim()
  const address = /^[^\s/:@.][^\s/:@]*\.[^\s/:@]+(:\d+)?(\/|$)/.test(typed) ? `https://${typed}` : typed
  try {
    return /^[!-~]*$/.test(address) ? address : new URL(address).href
  } catch {
    return text
  }
}

export type TextEncoding = 'utf-8' | 'utf-16le' | 'utf-16be'

/** Detects UTF-16 from the start of a file, by its byte order mark or its zero bytes. */
export function detectEncoding(start: Uint8Array): TextEncoding {
  const [first, second] = start
  if ((first === 0xff && second === 0xfe) || (first !== 0 && second === 0)) return 'utf-16le'
  if ((first === 0xfe && second === 0xff) || (first === 0 && Boolean(second))) return 'utf-16be'
  const zeros = (parity: number) =>
    start.subarray(0, 4096).filter((byte, i) => byte === 0 && i % 2 === parity)
  const [even, odd] = [zeros(0).length, zeros(1).length]
  if (odd > 4 * even + 4) return 'utf-16le'
  return even > 4 * odd + 4 ? 'utf-16be' : 'utf-8'
}

/**
 * Decodes a user's text file, and drops its byte order mark.
 * @param onGuess called if the file is neither UTF-8 nor UTF-16, and is therefore read as Windows-1252
 */
export function decodeText(
  bytes: Uint8Array,
  encoding = detectEncoding(bytes),
  onGuess?: () => void,
): string {
  try {
    return new TextDecoder(encoding, { fatal: encoding === 'utf-8' }).decode(bytes)
  } catch {
    onGuess?.()
    return new TextDecoder('windows-1252').decode(bytes)
  }
}

export { formatPairingCode, listPairingCodes, parsePairingCode } from './pairing-code.ts'

/** Formats a time in the local time zone, such as `2026-01-05 22:00`. */
export function formatLocalTime(at: number): string {
  return new Date(at).toLocaleString('sv-SE').slice(0, 16)
}

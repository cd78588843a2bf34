/** Formatting for messages that people read. */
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

/** Like {@link formatDuration}, but durations below ten seconds have two decimals. */
export function formatCpuTime(duration: Milliseconds): string {
  return duration < 10_000 ? `${(duration / 1000).toFixed(2)}s` : formatDuration(duration)
}

/** Formats a number with its singular or plural noun: `1 node`, `2 nodes`, `0 replies`. */
export function formatCount(number: number, one: string, many = `${one}s`): string {
  return `${number} ${number === 1 ? one : many}`
}

/** Escapes control and invisible characters, so that untrusted text is safe to print. */
export function escapeTerminalText(text: string): string {
  return text.replace(/[\p{Cc}\p{Cf}\p{Co}\p{Cn}]/gu, (c) => `\\u{${c.codePointAt(0)?.toString(16)}}`)
}

import { AskeeError } from '@askee/core'
import { decodeText } from '@askee/core/text'
import { parseDays, parseTimeRanges, repeatOnDays } from './days.ts'
import {
  looksLikeTwelveHourClock,
  MINUTES_PER_DAY,
  MINUTES_PER_HOUR,
  MINUTES_PER_WEEK,
  type MinuteSpan,
  mergeSpans,
} from './hours.ts'
import { DEFAULT_RULES, type Rules, rulesSchema } from './rules.ts'
import { type AmbiguityPolicy, RULES_FILE_SETTINGS, type RulesFileSetting } from './settings.ts'

/** Maximum length of a rules file, in characters. */
export const MAX_RULES_LENGTH = 100_000

export const decodeRulesFile: (bytes: Uint8Array) => string = decodeText

/**
 * Parses a rules file with one rule per line, such as `Mon-Fri: 22:00-6:00` or `battery: 30 %`. Omitted settings take their defaults.
 * If any day is named, the other days have no working hours.
 * @param ambiguity `read-literally` is for text whose author cannot be asked, such as a fleet policy that is already signed
 * @throws AskeeError `rules/lines`, listing every invalid line with its cause
 */
export function parseRulesFile(text: string, ambiguity: AmbiguityPolicy = 'refuse'): Rules {
  if (text.length > MAX_RULES_LENGTH) {
    throw new AskeeError('rules/lines', `a rules file has at max ${MAX_RULES_LENGTH} characters`)
  }
  const problems = new Map<number, string>()
  const seen = new Map<string, number>()
  let rules = DEFAULT_RULES
  let hours: readonly MinuteSpan[] = []
  const lines = text.replace(/^\uFEFF/, '').split(/\r\n|\r|\n/)
  for (const [index, raw] of lines.entries()) {
    const line = index + 1
    const content = stripLine(raw)
    if (content === '') continue
    const read = parseLine(content, ambiguity)
    if (typeof read === 'string') {
      problems.set(line, read)
      continue
    }
    const before = read.names.map((name) => seen.get(name)).find((earlier) => earlier !== undefined)
    if (before !== undefined) {
      const advice = 'Combine both in one line, or keep one.'
      problems.set(line, `Line ${before} already covers the same day or rule. ${advice}`)
      continue
    }
    for (const name of read.names) seen.set(name, line)
    hours = [...hours, ...(read.hours ?? [])]
    const next = { ...rules, ...read.rules, ...(read.hours && { hours: mergeSpans(hours) }) }
    const [issue] = rulesSchema.safeParse(next).error?.issues ?? []
    if (issue === undefined) rules = next
    else problems.set(line, `This is more than Askee can store. ${issue.message}.`)
  }
  if (problems.size > 0) {
    const text = [...problems].map(([line, problem]) => `line ${line}: ${problem}`).join('\n')
    throw new AskeeError('rules/lines', text, { lines: [...problems.keys()].join(', ') })
  }
  return rules
}

/** Whether a rules file has only blank lines and comments. */
export function isEmptyRulesFile(text: string): boolean {
  return text.split(/[\r\n]/).every((line) => stripLine(line) === '')
}

/** Strips comments, trailing separators and quotation marks from a line. */
function stripLine(raw: string): string {
  // Pasted text often has Unicode spaces, and long runs of spaces would make the later patterns slow.
  return raw
    .replace(/\s+/g, ' ')
    .replace(/^\s*(?:[#;]|\/\/).*$/, '')
    .replace(/\s#.*$/, '')
    .replace(/["“”„]/g, '')
    .replace(/(?<![;,\s])[;,\s]+$/, '')
    .trim()
}

interface ParsedLine {
  /** The names of the days, or of the setting, that the line defines. They are used to detect duplicate lines. */
  readonly names: readonly string[]
  readonly rules?: Partial<Rules>
  readonly hours?: readonly MinuteSpan[]
}

function parseLine(content: string, ambiguity: AmbiguityPolicy): ParsedLine | string {
  // Accept `name: value`, days followed directly by times, and CSV rows.
  const [, left = content, right = ''] =
    /^([^:=]*?[^\d:=\s])\s*[:=]\s*(.*)$/.exec(content) ??
    /^([^\d:=]*[^\d:=;,\s])[;,\s]+(\d.*)$/.exec(content) ??
    /^([^:=;,]+)[;,](.*)$/.exec(content) ??
    []
  const next = /[;,]\s*([^:=;,\d]+?)\s*[:=]/.exec(right)?.[1] ?? ''
  if (settingOf(next) !== undefined || Array.isArray(parseDays(next))) {
    return `"${next}" begins another rule. Write one rule per line.`
  }
  const name = left.toLowerCase().trim()
  const setting = settingOf(left)
  if (setting !== undefined) {
    const value = setting.name === 'not beside' ? right.trim() : right.toLowerCase().trim()
    const advice = ambiguity === 'refuse' ? setting.ambiguity?.(value) : undefined
    if (advice !== undefined) return `"${right}" can be read in two ways. ${advice}`
    const rules = setting.read(value)
    if (typeof rules === 'string') return `"${right}" cannot be understood. ${rules}`
    return { names: [setting.name], rules }
  }
  const days = parseDays(name.replace(/\s(?:from|von)$/, ''))
  if (days === undefined) {
    const known = RULES_FILE_SETTINGS.map((one) => one.name).join(', ')
    return `"${left}" is neither a day nor a rule. Rules are: ${known}.`
  }
  if (typeof days === 'string') return `"${days}" is not a day. Write for instance Monday or Mon.`
  const times = parseTimeRanges(right, ambiguity)
  if (typeof times === 'string') return times
  return { names: days.map((day) => `day ${day}`), hours: repeatOnDays(days, times) }
}

function settingOf(text: string): RulesFileSetting | undefined {
  const name = text.toLowerCase().trim()
  return RULES_FILE_SETTINGS.find((one) => one.name === name || one.aliases.includes(name))
}

const NAMES = ['Monday', 'Tuesday', 'Wednesday', 'Thursday', 'Friday', 'Saturday', 'Sunday'] as const

/** Formats rules as a file that `parseRulesFile` accepts. */
export function formatRulesFile(rules: Rules): string {
  const settings = RULES_FILE_SETTINGS.flatMap(({ name, write }) => {
    const value = write(rules)
    return value === undefined ? [] : [`${name}: ${value}`]
  })
  return [...hoursLines(rules.hours), ...settings, ''].join('\n')
}

/** Formats the working hours as lines of a rules file. Consecutive days with the same hours share a line. */
function hoursLines(hours: readonly MinuteSpan[]): string[] {
  const begun = spansByStartDay(hours)
  const lines: { first: string; last: string; times: string }[] = []
  for (const [day, name] of NAMES.entries()) {
    const own = begun.filter(({ from }) => Math.floor(from / MINUTES_PER_DAY) === day)
    const times = own.map(timesText).join(', ') || 'never'
    const line = lines.at(-1)
    if (line?.times === times) line.last = name
    else lines.push({ first: name, last: name, times })
  }
  return lines.map(({ first, last, times }) => `${first === last ? first : `${first}-${last}`}: ${times}`)
}

/** Assigns each overnight span to the day on which it begins. Spans of a day or more are split at midnight. */
export function spansByStartDay(hours: readonly MinuteSpan[]): readonly MinuteSpan[] {
  const spans = mergeSpans(hours)
  const [first, last] = [spans[0], spans.at(-1)]
  if (first !== last && first?.from === 0 && last?.to === MINUTES_PER_WEEK) {
    spans.splice(-1, 1, { from: last.from, to: MINUTES_PER_WEEK + first.to })
    spans.shift()
  }
  return spans
    .flatMap((span) => (span.to - span.from < MINUTES_PER_DAY ? [span] : cutAtMidnight(span)))
    .map(({ from, to }) => ({ from: from % MINUTES_PER_WEEK, to: to - from + (from % MINUTES_PER_WEEK) }))
    .sort((a, b) => a.from - b.from)
}

function cutAtMidnight({ from, to }: MinuteSpan): readonly MinuteSpan[] {
  const midnight = (Math.floor(from / MINUTES_PER_DAY) + 1) * MINUTES_PER_DAY
  return to <= midnight ? [{ from, to }] : [{ from, to: midnight }, ...cutAtMidnight({ from: midnight, to })]
}

function timesText({ from, to }: MinuteSpan): string {
  if (to - from === MINUTES_PER_DAY) return 'all day'
  // Without am and pm, `parseRulesFile` would refuse it as ambiguous. Both times are from 1:00 to 12:59.
  if (looksLikeTwelveHourClock({ from, to }))
    return [from % MINUTES_PER_DAY, to % MINUTES_PER_DAY]
      .map((minute) => clock(minute) + (minute < 12 * MINUTES_PER_HOUR ? 'am' : 'pm'))
      .join('-')
  return `${clock(from % MINUTES_PER_DAY)}-${clock(to % MINUTES_PER_DAY || MINUTES_PER_DAY)}`
}

function clock(minute: number): string {
  return `${Math.floor(minute / 60)}:${String(minute % 60).padStart(2, '0')}`
}

import {
  looksLikeTwelveHourClock,
  MINUTES_PER_DAY,
  MINUTES_PER_HOUR,
  MINUTES_PER_WEEK,
  type MinuteSpan,
} from './hours.ts'
import type { AmbiguityPolicy } from './settings.ts'

/** Spellings of days in English and German, Monday first. A trailing `s` or full stop is ignored. */
const SPELLINGS: readonly (readonly string[])[] = [
  ['monday', 'mon', 'mo', 'montag'],
  ['tuesday', 'tues', 'tue', 'tu', 'dienstag', 'di', 'die'],
  ['wednesday', 'wed', 'we', 'weds', 'mittwoch', 'mi', 'mit'],
  ['thursday', 'thurs', 'thur', 'thu', 'th', 'donnerstag', 'do', 'don'],
  ['friday', 'fri', 'fr', 'freitag', 'fre'],
  ['saturday', 'sat', 'sa', 'samstag', 'sam', 'sonnabend'],
  ['sunday', 'sun', 'su', 'sonntag', 'so', 'son'],
]
const EVERY_DAY = [0, 1, 2, 3, 4, 5, 6]
const spelled = (days: readonly number[], names: readonly string[]) =>
  names.map((name) => [name, days] as const)
const NUMBERS: ReadonlyMap<string, readonly number[]> = new Map([
  ...SPELLINGS.flatMap((names, day) => spelled([day], names)),
  ...spelled([0, 1, 2, 3, 4], ['weekday', 'workday', 'werktag', 'wochentag']),
  ...spelled([5, 6], ['weekend', 'wochenende']),
  ...spelled(EVERY_DAY, ['daily', 'every day', 'everyday', 'all days', 'hours']),
  ...spelled(EVERY_DAY, ['täglich', 'taeglich', 'jeden tag', 'alle tage', 'zeiten']),
])

const RANGE = /\s*[-–—]\s*|\s+(?:to|through|thru|bis)\s+/
const LIST = /\s*[,;&+/]\s*|\s+(?:and|und)\s+/

/**
 * Parses a list of weekdays into numbers, with Monday as 0.
 * @returns the numbers, or the first invalid item of the list, or undefined if the text names no day at all
 */
export function parseDays(text: string): readonly number[] | string | undefined {
  const parts = text
    .toLowerCase()
    .split(LIST)
    .filter((part) => part !== '')
  const read = parts.map((part) => parseDayRange(part.split(RANGE)))
  if (!read.some((days) => days !== undefined)) return undefined
  const unknown = read.indexOf(undefined)
  if (unknown >= 0) return parts[unknown] ?? ''
  return [...new Set(read.flatMap((days) => days ?? []))]
}

function parseDayRange([first = '', last, ...more]: readonly string[]): readonly number[] | undefined {
  const from = named(first)
  if (last === undefined || from === undefined) return from
  const to = named(last)
  const [begin, end] = [from[0], to?.[0]]
  if (more.length > 0 || from.length > 1 || to?.length !== 1 || begin === undefined || end === undefined) {
    return undefined
  }
  // A range such as Saturday to Monday wraps around the end of the week.
  return Array.from({ length: ((end - begin + 7) % 7) + 1 }, (_, more) => (begin + more) % 7)
}

function named(text: string): readonly number[] | undefined {
  const name = text.replace(/\.$/, '')
  return NUMBERS.get(name) ?? NUMBERS.get(name.replace(/s$/, ''))
}

const WHOLE = /^(?:all day|all|always|whole day|24 ?h|ganztägig|ganztaegig|ganztags|immer|den ganzen tag)$/
const NEVER = /^(?:never|none|no|nothing|off|nie|aus|nichts|-|)$/
const AM_PM = /[ap]\.?m\.?\s*$/
/** Matches a time that could be on the 12-hour or the 24-hour clock: it has no leading zero and no am or pm. */
const BARE_TIME = /^\s*[1-9]\d?(?:[:.]\d{2})?\s*$/
const CLOCK = /^(\d{1,2})(?:[:.h](\d{2}))?\s*(?:(am|pm|a\.m\.?|p\.m\.?)|uhr|h|o'clock)?$/

/**
 * Parses time ranges such as `22:00-6:00, 12-13` into minutes of a day. A range may extend into the next day.
 * @returns the spans, or an error message
 */
export function parseTimeRanges(text: string, ambiguity: AmbiguityPolicy): readonly MinuteSpan[] | string {
  const plain = text.toLowerCase().trim()
  if (WHOLE.test(plain)) return [{ from: 0, to: MINUTES_PER_DAY }]
  if (NEVER.test(plain)) return []
  const spans: MinuteSpan[] = []
  for (const part of plain.split(LIST).filter((one) => one !== '')) {
    const [first = '', last = '', ...more] = part.split(RANGE)
    const [from, to] = [parseClock(first), parseClock(last)]
    if (from === undefined || to === undefined || more.length > 0) {
      return `"${part}" is not a time of day. Write for instance 22:00-6:00, all day or never.`
    }
    if (AM_PM.test(first) !== AM_PM.test(last)) {
      return `"${part}" can be read in two ways. Write am or pm at both times, or for instance 20:00-22:00.`
    }
    const isEmpty = from === to || (ambiguity === 'refuse' && from - to === MINUTES_PER_DAY)
    if (isEmpty) return `"${part}" ends when it begins. For the whole day write: all day.`
    const span = { from, to: to > from ? to : to + MINUTES_PER_DAY }
    const previous = spans.at(-1)
    // The second range of `9-12, 1-5` is probably the afternoon.
    const isAfterLunch =
      previous !== undefined &&
      previous.to <= 13 * MINUTES_PER_HOUR &&
      from >= MINUTES_PER_HOUR &&
      to <= previous.from
    const isBare = BARE_TIME.test(first) && BARE_TIME.test(last)
    if (ambiguity === 'refuse' && isBare && (looksLikeTwelveHourClock(span) || (isAfterLunch && from < to))) {
      return `"${part}" can be read in two ways. Write am or pm at both times, or use the 24-hour clock, as in 9:00-17:00.`
    }
    spans.push(span)
  }
  return spans
}

function parseClock(text: string): number | undefined {
  const [match, hours = '', minutes = '0', half] = CLOCK.exec(text.trim()) ?? []
  if (match === undefined) return undefined
  const hour = half === undefined ? Number(hours) : (Number(hours) % 12) + (half.startsWith('p') ? 12 : 0)
  const isTwelve = half === undefined || (Number(hours) >= 1 && Number(hours) <= 12)
  const minute = hour * MINUTES_PER_HOUR + Number(minutes)
  return isTwelve && Number(minutes) < 60 && minute <= MINUTES_PER_DAY ? minute : undefined
}

/** Repeats the daily spans on the given days, wrapping from Sunday to Monday. */
export function repeatOnDays(days: readonly number[], times: readonly MinuteSpan[]): readonly MinuteSpan[] {
  return days.flatMap((day) =>
    times.flatMap(({ from, to }) => {
      const [begin, end] = [day * MINUTES_PER_DAY + from, day * MINUTES_PER_DAY + to]
      if (end <= MINUTES_PER_WEEK) return [{ from: begin, to: end }]
      return [
        { from: begin, to: MINUTES_PER_WEEK },
        { from: 0, to: end - MINUTES_PER_WEEK },
      ]
    }),
  )
}

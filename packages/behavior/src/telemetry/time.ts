import type { Milliseconds, Timestamp } from '@askee/core'
import { DAY } from '@askee/core/units'

const MONTHS = ['jan', 'feb', 'mar', 'apr', 'may', 'jun', 'jul', 'aug', 'sep', 'oct', 'nov', 'dec']
/** The earliest plausible event time. A smaller number is probably not a timestamp. */
const EARLIEST: Timestamp = Date.UTC(2000, 0, 1)

const CLOCK = String.raw`(\d{1,2}):?(\d{2})(?::?(\d{2})(?:[.,](\d+))?)?`
const ZONE = String.raw`\s*(Z|UTC|GMT|[+-]\d{2}(?::?\d{2})?)?`
/** ISO 8601 and close variants, such as 2026-12-20T10:00:05.250+01:00. */
const YEAR_FIRST = new RegExp(String.raw`^(\d{4})([-/.]?)(\d{1,2})\2(\d{1,2})(?:[T ]+${CLOCK}${ZONE})?$`, 'i')
/** Mail, HTTP and access log formats: Sun, 20 Dec 2026 10:00:05 GMT and 20/Dec/2026:10:00:05 +0100. */
const MONTH_NAMED = new RegExp(
  String.raw`^(?:[a-z]{3},\s*)?(\d{1,2})[ /-]([a-z]{3})[ /-](\d{4})[: ]\s*${CLOCK}${ZONE}$`,
  'i',
)
/** Dates with the year last, such as 20.12.2026 10:00:05 and 12/20/2026 10:00:05. */
const YEAR_LAST = new RegExp(String.raw`^(\d{1,2})([-/.])(\d{1,2})\2(\d{4})(?:[T, ]+${CLOCK}${ZONE})?$`, 'i')

/**
 * Parses a date, or Unix time in seconds, milliseconds, microseconds or nanoseconds. The default zone is UTC.
 * @param now times more than a day after this are rejected
 * @returns the time, or the reason why it is invalid
 */
export function parseTimestamp(value: number | string, now: Timestamp): Timestamp | string {
  const text = String(value).trim()
  const time = /^\d+(?:[.,]\d+)?$/.test(text) ? unixTime(Number(text.replace(',', '.'))) : dateOf(text)
  if (typeof time === 'string') return time
  if (Number.isNaN(time) || time < EARLIEST) {
    return 'the time is neither a date nor a Unix time since 2000. Write it like 2026-12-20T10:00:05Z'
  }
  return time > now + DAY ? 'the time is more than a day ahead: set the clock that wrote it' : time
}

function unixTime(value: number): Timestamp {
  if (value < 1e11) return value * 1000
  if (value < 1e14) return value
  return value < 1e17 ? value / 1e3 : value / 1e6
}

function dateOf(text: string): Timestamp | string {
  const first = YEAR_FIRST.exec(text)
  if (first !== null) {
    const [, year, , month, day, ...rest] = first
    return utc(Number(year), Number(month), Number(day), rest)
  }
  const named = MONTH_NAMED.exec(text)
  if (named !== null) {
    const [, day, month = '', year, ...rest] = named
    return utc(Number(year), MONTHS.indexOf(month.toLowerCase()) + 1, Number(day), rest)
  }
  const last = YEAR_LAST.exec(text)
  if (last === null) return Number.NaN
  const [, one, separator, other, year, ...rest] = last
  const [a, b] = [Number(one), Number(other)]
  // With dots, the day always comes first. Otherwise only a number above 12 resolves the order.
  if (separator === '.' || a > 12 || a === b) return utc(Number(year), b, a, rest)
  if (b > 12) return utc(Number(year), a, b, rest)
  return `${text} can mean two different dates. Write the time like 2026-12-20T10:00:05Z`
}

function utc(year: number, month: number, day: number, rest: readonly (string | undefined)[]): Timestamp {
  const [hours = '0', minutes = '0', seconds = '0', fraction = '', zone = ''] = rest
  const midnight = new Date(Date.UTC(year, month - 1, day))
  // Reject dates such as 31 February, which `Date.UTC` would roll over.
  const isDay = midnight.getUTCMonth() === month - 1 && midnight.getUTCDate() === day
  if (!isDay || Number(hours) > 24 || Number(minutes) > 59 || Number(seconds) > 60) return Number.NaN
  const clock = (Number(hours) * 60 + Number(minutes)) * 60 + Number(seconds) + Number(`0.${fraction || 0}`)
  return midnight.getTime() + Math.round(clock * 1000) - offsetOf(zone)
}

function offsetOf(zone: string): Milliseconds {
  const [, sign, hours = '0', minutes = '0'] = /^([+-])(\d{2}):?(\d{2})?$/.exec(zone) ?? []
  return (sign === '-' ? -1 : 1) * (Number(hours) * 60 + Number(minutes)) * 60_000
}

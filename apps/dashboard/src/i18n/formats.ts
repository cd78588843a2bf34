import { DAY, HOUR } from '@askee/core/units'
import type { Language } from './languages.ts'

const UNITS = [
  ['day', DAY],
  ['hour', HOUR],
  ['minute', 60_000],
  ['second', 1000],
] as const

/** Locale-aware formatters for numbers, times and sizes. */
export function createFormatters(language: Language) {
  const number = new Intl.NumberFormat(language, { maximumFractionDigits: 2 })
  const clockTime = dateFormat(language, { hour: '2-digit', minute: '2-digit', hourCycle: 'h23' })
  const date = dateFormat(language, { day: 'numeric', month: 'long' })
  const dateOfYear = dateFormat(language, { day: 'numeric', month: 'long', year: 'numeric' })

  function withUnit(value: number, unit: string, options?: Intl.NumberFormatOptions): string {
    return new Intl.NumberFormat(language, { style: 'unit', unit, unitDisplay: 'long', ...options }).format(
      value,
    )
  }

  function count(value: number): string {
    return number.format(value)
  }

  /** Formats a time such as "21:14", with the date if it is not today. */
  function moment(at: number, now = Date.now()): string {
    return isSameDay(at, now) ? clockTime(at) : `${day(at, now)}, ${clockTime(at)}`
  }

  /** Formats a date such as "31 March", with the year if it is not the current one. */
  function day(at: number, now = Date.now()): string {
    return new Date(at).getFullYear() === new Date(now).getFullYear() ? date(at) : dateOfYear(at)
  }

  /** Formats a duration in its two largest nonzero units, such as "9 hours 52 minutes". */
  function span(milliseconds: number): string {
    const parts: string[] = []
    let rest = Math.max(0, Math.round(milliseconds / 1000) * 1000)
    for (const [unit, length] of UNITS) {
      const whole = Math.floor(rest / length)
      rest -= whole * length
      if (whole > 0 && parts.length < 2) parts.push(withUnit(whole, unit))
    }
    return parts.join(' ') || withUnit(0, 'second')
  }

  /** Formats an estimate in one unit, such as "2 minutes". */
  function roughSpan(milliseconds: number): string {
    const [unit, length] = UNITS.find(([, one]) => milliseconds >= 1.5 * one) ?? UNITS[3]
    return withUnit(Math.max(1, Math.round(milliseconds / length)), unit)
  }

  /** Formats a duration with unit symbols, which are the same in every language: "9 h 52 min", "12 s". */
  function duration(milliseconds: number): string {
    const minutes = Math.floor(milliseconds / 60_000)
    if (milliseconds < 10_000) return `${count(milliseconds / 1000)} s`
    if (minutes === 0) return `${count(Math.floor(milliseconds / 1000))} s`
    if (minutes < 60) return `${minutes} min`
    return `${count(Math.floor(minutes / 60))} h ${String(minutes % 60).padStart(2, '0')} min`
  }

  /** Formats a duration in hours: "41 hours", "1.5 hours". */
  function hours(milliseconds: number): string {
    const value = milliseconds / HOUR
    return withUnit(value, 'hour', { maximumFractionDigits: value < 10 ? 1 : 0 })
  }

  /** Formats a short latency: "13 ms", "2.4 s". */
  function delay(milliseconds: number): string {
    return milliseconds < 1000 ? `${count(Math.round(milliseconds))} ms` : duration(milliseconds)
  }

  const rough = new Intl.NumberFormat(language, { maximumSignificantDigits: 2 })

  /**
   * Formats the lower and upper estimate of the energy used in `milliseconds` of CPU time, such as `['49', '150 Wh']`.
   * Both have two significant digits. Returns undefined if the upper estimate is below 1 Wh.
   */
  function energy(
    milliseconds: number,
    [least, most]: readonly [least: number, most: number],
  ): [string, string] | undefined {
    const hours = milliseconds / HOUR
    if (hours * most < 1) return undefined
    const [unit, size] = hours * most < 1000 ? ['Wh', 1] : ['kWh', 1000]
    return [rough.format((hours * least) / size), `${rough.format((hours * most) / size)} ${unit}`]
  }

  /** Formats a number of megabytes: "512 MB", "4 GB". */
  function megabytes(value: number): string {
    return value >= 1024 && value % 1024 === 0 ? `${count(value / 1024)} GB` : `${count(value)} MB`
  }

  /** Formats a number of bytes: "12 kB", "1.5 GB". */
  function bytes(value: number): string {
    const power = Math.min(3, Math.floor(Math.log10(Math.max(1, value)) / 3))
    return `${count(Number((value / 1000 ** power).toPrecision(3)))} ${['B', 'kB', 'MB', 'GB'][power]}`
  }

  const large = new Intl.NumberFormat(language, {
    notation: 'compact',
    compactDisplay: 'long',
    maximumSignificantDigits: 3,
  })

  /** Formats an amount of fuel, such as "2.5 billion". */
  function work(fuel: string): string {
    return large.format(Number(fuel))
  }
  return {
    count,
    moment,
    clockTime,
    day,
    span,
    roughSpan,
    duration,
    hours,
    delay,
    energy,
    megabytes,
    bytes,
    work,
  }
}

/** Returns a date formatter that follows time zone changes, which a single `Intl.DateTimeFormat` does not. */
function dateFormat(language: Language, options: Intl.DateTimeFormatOptions): (at: number) => string {
  let cached: { readonly offset: number; readonly format: Intl.DateTimeFormat } | undefined
  return (at) => {
    const offset = new Date(at).getTimezoneOffset()
    if (cached?.offset !== offset) cached = { offset, format: new Intl.DateTimeFormat(language, options) }
    return cached.format.format(at)
  }
}

function isSameDay(a: number, b: number): boolean {
  return new Date(a).toDateString() === new Date(b).toDateString()
}

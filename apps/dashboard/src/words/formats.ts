import type { Language } from './languages.ts'

const HOUR = 3_600_000
const DAY = 24 * HOUR

const UNITS = [
  ['day', DAY],
  ['hour', HOUR],
  ['minute', 60_000],
  ['second', 1000],
] as const

/** Locale-aware formatters for numbers, times and sizes. */
export function formatsIn(language: Language) {
  const number = new Intl.NumberFormat(language, { maximumFractionDigits: 2 })
  const clock = dateFormat(language, { hour: '2-digit', minute: '2-digit', hourCycle: 'h23' })
  const date = dateFormat(language, { day: 'numeric', month: 'long' })
  const dateOfYear = dateFormat(language, { day: 'numeric', month: 'long', year: 'numeric' })

  function count(value: number): string {
    return number.format(value)
  }

  /** "1 task", "2 tasks". */
  function several(value: number, one: string, many: string): string {
    return `${count(value)} ${value === 1 ? one : many}`
  }

  /** "21:14", with the date if it is not today. */
  function moment(at: number, now = Date.now()): string {
    return isSameDay(at, now) ? clock.format(at) : `${day(at, now)}, ${clock.format(at)}`
  }

  /** "21:14" */
  function clockTime(at: number): string {
    return clock.format(at)
  }

  /** "31 March", with the year if it is not the current one. */
  function day(at: number, now = Date.now()): string {
    return (new Date(at).getFullYear() === new Date(now).getFullYear() ? date : dateOfYear).format(at)
  }

  /** "9 hours 52 minutes": the two largest nonzero units. */
  function span(milliseconds: number): string {
    const parts: string[] = []
    let rest = Math.max(0, Math.round(milliseconds / 1000) * 1000)
    for (const [unit, length] of UNITS) {
      const whole = Math.floor(rest / length)
      rest -= whole * length
      if (whole > 0 && parts.length < 2) {
        const format = new Intl.NumberFormat(language, { style: 'unit', unit, unitDisplay: 'long' })
        parts.push(format.format(whole))
      }
    }
    return (
      parts.join(' ') ||
      new Intl.NumberFormat(language, { style: 'unit', unit: 'second', unitDisplay: 'long' }).format(0)
    )
  }

  /** "9 h 52 min", "52 min", "12 s". The unit symbols are the same in every language. */
  function duration(milliseconds: number): string {
    const minutes = Math.floor(milliseconds / 60_000)
    if (milliseconds < 10_000) return `${count(milliseconds / 1000)} s`
    if (minutes === 0) return `${count(Math.floor(milliseconds / 1000))} s`
    if (minutes < 60) return `${minutes} min`
    return `${count(Math.floor(minutes / 60))} h ${String(minutes % 60).padStart(2, '0')} min`
  }

  /** "41 hours", "1.5 hours". */
  function hours(milliseconds: number): string {
    const value = milliseconds / HOUR
    const digits = value < 10 ? 1 : 0
    const format = {
      style: 'unit',
      unit: 'hour',
      unitDisplay: 'long',
      maximumFractionDigits: digits,
    } as const
    return new Intl.NumberFormat(language, format).format(value)
  }

  /** "13 ms", "2.4 s": for short latencies. */
  function delay(milliseconds: number): string {
    return milliseconds < 1000 ? `${count(Math.round(milliseconds))} ms` : duration(milliseconds)
  }

  const rough = new Intl.NumberFormat(language, { maximumSignificantDigits: 2 })

  /** Estimated energy range for this CPU time, such as `['49', '150 Wh']`, to two significant digits. Undefined below 1 Wh. */
  function energy(
    milliseconds: number,
    [least, most]: readonly [least: number, most: number],
  ): [string, string] | undefined {
    const hours = milliseconds / HOUR
    if (hours * most < 1) return undefined
    const [unit, size] = hours * most < 1000 ? ['Wh', 1] : ['kWh', 1000]
    return [rough.format((hours * least) / size), `${rough.format((hours * most) / size)} ${unit}`]
  }

  /** "4 GB", "512 MB". */
  function megabytes(value: number): string {
    return value >= 1024 && value % 1024 === 0 ? `${count(value / 1024)} GB` : `${count(value)} MB`
  }

  /** "12 kB", "1.5 GB". */
  function bytes(value: number): string {
    const power = Math.min(3, Math.floor(Math.log10(Math.max(1, value)) / 3))
    return `${count(Number((value / 1000 ** power).toPrecision(3)))} ${['B', 'kB', 'MB', 'GB'][power]}`
  }

  const large = new Intl.NumberFormat(language, {
    notation: 'compact',
    compactDisplay: 'long',
    maximumSignificantDigits: 3,
  })

  /** "2.5 billion": fuel, the instructions that instrumented WebAssembly counts. */
  function work(fuel: string): string {
    return large.format(Number(fuel))
  }
  return {
    count,
    several,
    moment,
    clockTime,
    day,
    span,
    duration,
    hours,
    delay,
    energy,
    megabytes,
    bytes,
    work,
  }
}

/** An `Intl.DateTimeFormat` keeps the time zone of its creation, so this one is replaced when the zone changes. */
function dateFormat(language: Language, options: Intl.DateTimeFormatOptions): { format(at: number): string } {
  let cached: { readonly offset: number; readonly format: Intl.DateTimeFormat } | undefined
  return {
    format(at) {
      const offset = new Date(at).getTimezoneOffset()
      if (cached?.offset !== offset) cached = { offset, format: new Intl.DateTimeFormat(language, options) }
      return cached.format.format(at)
    },
  }
}

function isSameDay(a: number, b: number): boolean {
  return new Date(a).toDateString() === new Date(b).toDateString()
}

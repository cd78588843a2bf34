import { mergeSpans, totalMinutes } from './hours.ts'
import { CPU_PERCENT_BY_PROFILE, type CpuUsageProfile, profileForPercent, type Rules } from './rules.ts'

/** How to treat a rule whose literal meaning is probably unintended, such as `Mon: 9-5` or `battery: 0.5`. */
export type AmbiguityPolicy = 'refuse' | 'read-literally'

/** Parser and formatter for one setting of the rules file, such as `battery`. */
export interface RulesFileSetting {
  readonly name: string
  readonly aliases: readonly string[]
  /** Returns the rules that the value sets, or an error message. */
  read(text: string): Partial<Rules> | string
  /** Returns undefined if the setting is left out of the file. */
  write(rules: Rules): string | undefined
  /** Whether this setting of `next` allows something that `current` forbids. */
  isWider(current: Rules, next: Rules): boolean
  /** Advice for a value that can be read in two ways; undefined when the value is clear. */
  ambiguity?(text: string): string | undefined
}

const OFF = /^(?:off|none|no|never|aus|nie|nein|-)$/
const MINUTES: Readonly<Record<string, number>> = { s: 1 / 60, m: 1, h: 60 }

/** Parses a number with a decimal point or comma, and an optional unit. */
function parseNumber(text: string, unit: RegExp): number | undefined {
  const [, digits, rest = ''] = /^(\d{1,9}(?:[.,]\d{1,6})?)\s*(.*)$/.exec(text) ?? []
  return digits === undefined || !unit.test(rest) ? undefined : Number(digits.replace(',', '.'))
}

function parseMinutes(text: string): number | undefined {
  const [, digits, unit = ''] =
    /^(\d{1,5}(?:[.,]\d{1,4})?)\s*(s|m|h)(?:ec|ek|econds?|ekunden?|in|inutes?|inuten?|ours?|r)?\.?$/.exec(
      text.replace(/\bstd\.?$|\bstunden?$/, 'h').replace(/(min|sec|sek)s$/, '$1'),
    ) ?? []
  return digits === undefined ? undefined : Number(digits.replace(',', '.')) * (MINUTES[unit] ?? 0)
}

function inRange(value: number | undefined, max: number, min = 0): value is number {
  return value !== undefined && value >= min && value <= max
}

const PERCENT = /^(?:%|percent|per cent|prozent)?$/
const FOR = /\s+(?:for|für)\s+/
const MAX_MINUTES = 24 * 60

/** Returns advice for a percentage such as `0.5` or `1`, which the user may have meant as a fraction. */
function fractionAdvice(text: string): string | undefined {
  const value = parseNumber(text, /^$/)
  if (value === undefined || value === 0 || value > 1) return undefined
  return `Write ${Number((value * 100).toFixed(4))} % or ${value} %.`
}

/** Returns advice for `battery: never`, which may mean either no work on battery or no battery limit. */
function batteryAdvice(text: string): string | undefined {
  if (!/^(?:no|never|nie|nein)$/.test(text)) return fractionAdvice(text)
  return 'Write 100 % to work only on mains power, or off to ignore the battery.'
}

/** Whether an upper limit is raised or removed. */
function isRaised(before: number | null | undefined, after: number | null | undefined): boolean {
  return (after ?? Number.POSITIVE_INFINITY) > (before ?? Number.POSITIVE_INFINITY)
}

function share(field: 'away' | 'here', aliases: readonly string[]): RulesFileSetting {
  return {
    name: field,
    aliases,
    ambiguity: fractionAdvice,
    read(text) {
      if (OFF.test(text) || text === 'nothing' || text === 'nichts') return { [field]: 0 }
      const value =
        text in CPU_PERCENT_BY_PROFILE
          ? CPU_PERCENT_BY_PROFILE[text as CpuUsageProfile]
          : parseNumber(text, PERCENT)
      if (inRange(value, 100)) return { [field]: value }
      return 'Write quiet, normal, full, nothing, or a share of the processor such as 25 %.'
    },
    write: ({ [field]: value }) => (value === 0 ? 'nothing' : (profileForPercent(value) ?? `${value} %`)),
    isWider: (current, next) => next[field] > current[field],
  }
}

/** Defines a numeric threshold setting that also accepts `off`. */
function limit(
  field: 'memory' | 'battery' | 'temperature',
  aliases: readonly string[],
  unit: RegExp,
  sign: string,
  [min, max]: readonly [min: number, max: number],
): RulesFileSetting {
  return {
    name: field,
    aliases,
    read(text) {
      if (OFF.test(text)) return { [field]: null }
      const isFahrenheit = field === 'temperature' && /f(?:ahrenheit)?$/.test(text)
      const number = parseNumber(isFahrenheit ? text.replace(/\s*°?\s*f(?:ahrenheit)?$/, '') : text, unit)
      const value = isFahrenheit && number !== undefined ? Math.round((number - 32) / 1.8) : number
      if (inRange(value, max, min)) return { [field]: value }
      return `Write a number from ${min} to ${max} ${sign}, or off.`
    },
    write: ({ [field]: value }) => (value === null ? 'off' : `${value} ${sign}`),
    isWider: (current, next) => isRaised(current[field], next[field]),
  }
}

/** Defines a setting such as `20 % for 5 min`: a threshold, and how long usage must stay below it before work resumes. */
function activity(field: 'processor' | 'network', unit: RegExp, sign: string, max: number): RulesFileSetting {
  const time = field === 'processor' ? 'processorFor' : 'networkFor'
  return {
    name: field,
    aliases: field === 'processor' ? ['cpu', 'prozessor'] : ['netz', 'netzwerk'],
    read(text) {
      if (OFF.test(text)) return { [field]: null }
      const [value = '', length, ...more] = text.split(FOR)
      const number = parseNumber(value, unit)
      const minutes = length === undefined ? undefined : parseMinutes(length)
      const isTimeValid = more.length === 0 && (length === undefined || inRange(minutes, MAX_MINUTES))
      if (!inRange(number, max) || !isTimeValid)
        return `Write for instance ${field === 'processor' ? 20 : 1} ${sign} for 5 min, or off.`
      return { [field]: number, ...(minutes === undefined ? {} : { [time]: minutes }) }
    },
    write: (rules) => (rules[field] === null ? 'off' : `${rules[field]} ${sign} for ${rules[time]} min`),
    isWider: (current, next) =>
      isRaised(current[field], next[field]) || (current[field] !== null && next[time] < current[time]),
  }
}

const MEGABYTES: Readonly<Record<string, number>> = { m: 1, g: 1e3, t: 1e6 }

function readTraffic(text: string): Partial<Rules> | string {
  if (OFF.test(text) || text === 'unlimited') return {}
  const [, digits = '', unit = ''] =
    /^([\d.,]+) ?([mgt])b(?: ?(?:a|per|pro|im|\/) ?(?:month|monat))?$/.exec(text) ?? []
  const traffic = Math.round((parseNumber(digits, /^$/) ?? 0) * (MEGABYTES[unit] ?? 0)) / 1000
  return inRange(traffic, 1_000_000, 0.001)
    ? { traffic }
    : 'Write an amount in MB, GB or TB, such as 20 GB a month, or off.'
}

export const RULES_FILE_SETTINGS: readonly RulesFileSetting[] = [
  share('away', ['while away', 'abwesend']),
  share('here', ['while here', 'anwesend']),
  {
    name: 'away after',
    aliases: ['idle', 'idle after'],
    read(text) {
      const minutes = parseMinutes(text)
      return inRange(minutes, MAX_MINUTES) ? { awayAfter: minutes } : 'Write a time such as 10 min.'
    },
    write: ({ awayAfter }) => `${awayAfter} min`,
    isWider: (current, next) =>
      (next.awayAfter < current.awayAfter && next.away > current.here) ||
      (next.awayAfter > current.awayAfter && next.here > current.away),
  },
  {
    ...activity('processor', PERCENT, '%', 100),
    ambiguity: (text) => fractionAdvice(text.split(FOR)[0] ?? ''),
  },
  activity('network', /^(?:mbit\/s|mbps|mbit)?$/, 'Mbit/s', 1_000_000),
  {
    ...limit('memory', ['ram', 'speicher', 'arbeitsspeicher'], PERCENT, '%', [0, 100]),
    ambiguity: fractionAdvice,
  },
  {
    ...limit('battery', ['akku', 'batterie'], PERCENT, '%', [0, 100]),
    ambiguity: batteryAdvice,
    isWider: (current, next) => (next.battery ?? 0) < (current.battery ?? 0),
  },
  limit('temperature', ['temperatur'], /^(?:°\s?c|c|°|grad|degrees|celsius|° celsius)?$/, '°C', [30, 110]),
  {
    name: 'metered',
    aliases: ['metered network'],
    read: (text) => (text === 'wait' || text === 'work' ? { metered: text } : 'Write wait or work.'),
    write: ({ metered }) => metered,
    isWider: (current, next) => next.metered === 'work' && current.metered === 'wait',
  },
  {
    name: 'not beside',
    aliases: ['programs', 'exclusive', 'exclusive applications'],
    read(text) {
      const programs = text
        .split(/\s*[,;]\s*/)
        .map((name) => name.replace(/^['‘’`](.*)['‘’`]$/, '$1').trim())
        .filter((name) => name !== '')
      if (programs.every((name) => name.length <= 100) && programs.length <= 100) {
        return { programs: OFF.test(text.toLowerCase()) ? [] : programs }
      }
      return 'Name at most 100 programs, of 100 characters each.'
    },
    write: ({ programs }) => (programs.length === 0 ? 'none' : programs.join(', ')),
    isWider: (current, next) => current.programs.some((name) => !next.programs.includes(name)),
  },
  {
    name: 'stay awake',
    aliases: ['keep awake', 'stay-awake', 'wach bleiben'],
    read(text) {
      if (/^(?:yes|on|true|ja|an)$/.test(text)) return { stayAwake: true }
      return OFF.test(text) || text === 'false' ? {} : 'Write yes or no.'
    },
    write: ({ stayAwake }) => (stayAwake ? 'yes' : undefined),
    isWider: (current, next) => next.stayAwake === true && current.stayAwake !== true,
  },
  {
    name: 'traffic',
    aliases: ['monthly traffic', 'traffic cap', 'datenvolumen'],
    read: readTraffic,
    ambiguity: (text) =>
      /^[1-9]\d{0,2}[.,]\d{3}(?!\d)/.test(text) ? 'Write it like 1500 MB or 1.5 GB.' : undefined,
    write({ traffic }) {
      if (traffic === undefined) return undefined
      return Number.isInteger(traffic) ? `${traffic} GB a month` : `${Math.round(traffic * 1000)} MB a month`
    },
    isWider: (current, next) => isRaised(current.traffic, next.traffic),
  },
]

/** The rules under which `next` allows something that `current` forbids, by their names in a rules file. */
export function listWiderRules(current: Rules, next: Rules): string[] {
  const hasMoreHours =
    totalMinutes(mergeSpans([...current.hours, ...next.hours])) > totalMinutes(current.hours)
  const settings = RULES_FILE_SETTINGS.filter(({ isWider }) => isWider(current, next))
  return [...(hasMoreHours ? ['hours'] : []), ...settings.map(({ name }) => name)]
}

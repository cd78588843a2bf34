import { spansByStartDay } from './file.ts'
import { looksLikeTwelveHourClock, totalMinutes } from './hours.ts'
import type { Rules } from './rules.ts'

/**
 * Codes of warnings about rules that conflict, allow no work, slow the user down, or look like a mistake. The text for each
 * code comes from the user interface that shows it.
 */
export const RULE_WARNING_CODES = [
  'never/hours',
  'never/processor',
  'never/short-hours',
  'never/last-week',
  'fights/harder-while-here',
  'fights/heat',
  'fights/own-programs',
  'felt/while-here',
  'never/low-threshold',
  'unclear/hours',
  'unclear/fraction',
  'unmatched/wildcard',
  'unmatched/space',
  'unmatched/unsupported',
] as const
export type RuleWarningCode = (typeof RULE_WARNING_CODES)[number]

/** Matches the process names of the agent and its tasks. */
const OWN_PROGRAMS = /(?:^|[/\\])(?:askee|node)(?:\.exe)?$/i
/** The operating system alone uses about this percentage of the memory, so a lower threshold allows no work. */
const MIN_MEMORY_PERCENT = 10

/** What is known about the machine that the rules are for. */
export interface KnownMachineFacts {
  /** Median CPU temperature in degrees Celsius. */
  readonly temperature: number | null
  /** Minutes of work that the rules would have allowed during the recorded signal history. Null if that history is too short. */
  readonly worked: number | null
  /** Whether the agent can list running programs. Default: true. */
  readonly seesPrograms?: boolean
}

/** Returns the warnings to show when these rules are saved. */
export function findRuleWarnings(
  rules: Rules,
  past: KnownMachineFacts = { temperature: null, worked: null },
): readonly RuleWarningCode[] {
  const { hours, away, here, awayAfter, temperature, programs, processor, network, memory, battery } = rules
  const isFraction = (percent: number | null): boolean => percent !== null && percent > 0 && percent < 1
  const longest = Math.max(0, ...hours.map(({ from, to }) => to - from))
  const isNever = totalMinutes(hours) === 0 || Math.max(away, here) === 0
  const applies: Record<RuleWarningCode, boolean> = {
    'never/hours': totalMinutes(hours) === 0,
    'never/processor': Math.max(away, here) === 0,
    'never/short-hours': !isNever && here === 0 && longest <= awayAfter,
    'never/last-week': !isNever && past.worked === 0,
    'fights/harder-while-here': here > away,
    'fights/heat': temperature !== null && past.temperature !== null && temperature <= past.temperature,
    'fights/own-programs': programs.some((name) => OWN_PROGRAMS.test(name)),
    'felt/while-here': here > 0,
    'never/low-threshold':
      processor === 0 || network === 0 || (memory !== null && memory < MIN_MEMORY_PERCENT),
    'unclear/hours': spansByStartDay(hours).some(looksLikeTwelveHourClock),
    'unclear/fraction': [away, here, processor, memory, battery].some(isFraction),
    'unmatched/wildcard': programs.some((name) => /[*?]/.test(name)),
    'unmatched/space': programs.some((name) => /^[^/\\]* [^/\\]*$| \//.test(name)),
    'unmatched/unsupported': programs.length > 0 && past.seesPrograms === false,
  }
  return RULE_WARNING_CODES.filter((code) => applies[code])
}

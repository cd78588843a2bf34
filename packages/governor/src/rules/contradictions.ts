import { eveningsOf } from './file.ts'
import { isTwelveHourRange, lengthOf } from './hours.ts'
import type { Rules } from './rules.ts'

/** Rules that fight each other, leave no work at all, or let a person feel it. Texts are the reader's. */
export const CONTRADICTIONS = [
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
  'unmatched/unsupported',
] as const
export type Contradiction = (typeof CONTRADICTIONS)[number]

/** What tasks and the agent run as. */
const OWN = /(?:^|[/\\])(?:askee|node)(?:\.exe)?$/i
/** The operating system alone uses about this percentage of the memory. */
const MIN_MEMORY_PERCENT = 10

/** What this machine was like, where that was recorded. */
export interface Past {
  /** Degrees Celsius that its processor usually has. */
  readonly temperature: number | null
  /** Minutes that these rules would have allowed; null when too little was recorded. */
  readonly worked: number | null
  /** Whether the agent can list running programs. Default: true. */
  readonly seesPrograms?: boolean
}

/** What a person hears when they save such rules. */
export function contradictionsOf(
  rules: Rules,
  past: Past = { temperature: null, worked: null },
): readonly Contradiction[] {
  const { hours, away, here, awayAfter, temperature, programs, processor, network, memory, battery } = rules
  const isFraction = (percent: number | null): boolean => percent !== null && percent > 0 && percent < 1
  const longest = Math.max(0, ...hours.map(({ from, to }) => to - from))
  const isNever = lengthOf(hours) === 0 || Math.max(away, here) === 0
  const found: readonly (readonly [Contradiction, boolean])[] = [
    ['never/hours', lengthOf(hours) === 0],
    ['never/processor', Math.max(away, here) === 0],
    ['never/short-hours', !isNever && here === 0 && longest <= awayAfter],
    ['never/last-week', !isNever && past.worked === 0],
    ['fights/harder-while-here', here > away],
    ['fights/heat', temperature !== null && past.temperature !== null && temperature <= past.temperature],
    ['fights/own-programs', programs.some((name) => OWN.test(name))],
    ['felt/while-here', here > 0],
    [
      'never/low-threshold',
      processor === 0 || network === 0 || (memory !== null && memory < MIN_MEMORY_PERCENT),
    ],
    ['unclear/hours', eveningsOf(hours).some(isTwelveHourRange)],
    ['unclear/fraction', [away, here, processor, memory, battery].some(isFraction)],
    ['unmatched/wildcard', programs.some((name) => /[*?]/.test(name))],
    ['unmatched/unsupported', programs.length > 0 && past.seesPrograms === false],
  ]
  return found.filter(([, isSo]) => isSo).map(([code]) => code)
}

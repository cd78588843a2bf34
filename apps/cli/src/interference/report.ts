import type { Milliseconds, Random } from '@askee/core'
import { FOREGROUNDS, type Foreground } from '../foreground/programs.ts'
import { BY_DEFAULT, CONDITIONS, type Condition } from './conditions.ts'
import type { Block } from './stage.ts'
import {
  quantile,
  type Slowdown,
  slowdown,
  slowdownOfSlowest,
  together,
  type Verdict,
  verdictOf,
} from './statistics.ts'

/** A foreground may become so much slower: M-7. */
const LIMIT = 0.05
/**
 * One piece in a hundred may take so much longer whatever that is in per cent: a frame that is half full is still on time. In a short
 * run such a piece is the first after a person came back, beside which tasks run until they stand still. How long that may take is M-6.
 */
const UNFELT: Milliseconds = 4
/** Tasks that took less of the processors did not compute, and so could not be felt. */
const LEAST_WORK = 5

/** One block of each condition, measured in an order of its own. */
export type Round = Readonly<Record<Condition, Block>>

const STATISTICS = ['median', 'p99'] as const

export interface Row extends Slowdown {
  readonly foreground: Foreground
  readonly statistic: (typeof STATISTICS)[number]
  readonly verdict: Verdict
}

export interface ConditionReport {
  readonly condition: Exclude<Condition, 'alone'>
  readonly verdict: Verdict
  /** Per cent of all processors that agent and tasks took, and others beside the foreground; null where the system does not tell. */
  readonly own: number | null
  readonly others: number | null
  readonly rows: readonly Row[]
}

export interface InterferenceReport {
  /** Of what holds by default (`frozen` and `returning`). Never `pass` when a control was not felt, or when no task computed. */
  readonly verdict: Verdict
  /** Why it is not more than that; null when there is nothing to say. */
  readonly reason: string | null
  readonly limit: number
  readonly conditions: readonly ConditionReport[]
}

/**
 * @param groups whether the kernel shares the processor between sessions first (sched_autogroup); only there a nice program in a
 *   session of its own is felt
 */
export function judgeInterference(
  rounds: readonly Round[],
  groups: boolean,
  random: Random,
): InterferenceReport {
  const others = CONDITIONS.filter((name) => name !== 'alone')
  const again = comparedWithAlone(rounds, 'alone-again', random)
  const conditions = others.map((name) => conditionReport(rounds, name, again, random))
  const of = (names: readonly Condition[]): ConditionReport[] =>
    conditions.filter(({ condition }) => names.includes(condition))
  const controls: Condition[] = groups ? ['control-normal', 'control-nice'] : ['control-normal']
  const unfelt = of(controls).filter(({ verdict }) => verdict !== 'fail')
  const verdict = together(of(BY_DEFAULT).map((one) => one.verdict))
  const own = of(['returning'])[0]?.own ?? null
  const reason =
    unfelt.length > 0
      ? `${unfelt.map(({ condition }) => condition).join(' and ')} should have caused a slowdown, but did not, so the measurement is not reliable`
      : own !== null && own < LEAST_WORK
        ? 'the tasks got hardly any processor time: other programs used it'
        : verdict === 'inconclusive'
          ? 'the two baseline measurements differ too much: other programs are running, or the run was too short'
          : null
  return {
    verdict: reason === null ? verdict : 'inconclusive',
    reason,
    limit: LIMIT,
    conditions,
  }
}

type Comparison = Omit<Row, 'verdict'>

/** How much longer each foreground takes than alone, by each statistic. */
function comparedWithAlone(
  rounds: readonly Round[],
  condition: Condition,
  random: Random,
): readonly Comparison[] {
  const pieces = (name: Condition, foreground: Foreground) =>
    rounds.map((round) => round[name].times[foreground])
  return FOREGROUNDS.flatMap((foreground) => {
    const [alone, beside] = [pieces('alone', foreground), pieces(condition, foreground)]
    return STATISTICS.map((statistic) => ({
      foreground,
      statistic,
      ...(statistic === 'p99'
        ? slowdownOfSlowest(alone, beside, random)
        : slowdown(alone.map(median), beside.map(median), random)),
    }))
  })
}

/** @param again what nothing at all came to when it was measured a second time */
function conditionReport(
  rounds: readonly Round[],
  condition: Exclude<Condition, 'alone'>,
  again: readonly Comparison[],
  random: Random,
): ConditionReport {
  const compared = condition === 'alone-again' ? again : comparedWithAlone(rounds, condition, random)
  const rows = compared.map((row, index): Row => {
    const slowest = quantile(
      rounds.flatMap((round) => round.alone.times[row.foreground]),
      0.99,
    )
    const limit = row.statistic === 'p99' ? Math.max(LIMIT, UNFELT / slowest) : LIMIT
    return { ...row, verdict: verdictOf(row, again[index] as Comparison, limit) }
  })
  const average = (key: 'own' | 'others'): number | null => {
    const shares = rounds.map((round) => round[condition][key]).filter((share) => share !== null)
    return shares.length === 0 ? null : shares.reduce((sum, share) => sum + share, 0) / shares.length
  }
  return {
    condition,
    verdict: verdictOfRows(rows),
    own: average('own'),
    others: average('others'),
    rows,
  }
}

function median(pieces: readonly number[]): number {
  return quantile(pieces, 0.5)
}

/** All medians must pass. The slowest hundredth is a handful of pieces, too few to pass anything, and enough to see it suffer. */
function verdictOfRows(rows: readonly Row[]): Verdict {
  const judged = rows.filter(({ statistic, verdict }) => statistic === 'median' || verdict === 'fail')
  return together(judged.map(({ verdict }) => verdict))
}

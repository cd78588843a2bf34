import type { Milliseconds, Random } from '@askee/core'
import { FOREGROUND_WORKLOADS, type ForegroundWorkload } from '../foreground/workloads.ts'
import {
  CONDITIONS_UNDER_DEFAULT_RULES,
  INTERFERENCE_CONDITIONS,
  type InterferenceCondition,
} from './conditions.ts'
import {
  combineVerdicts,
  estimateP99Slowdown,
  estimateSlowdown,
  type InterferenceVerdict,
  judgeSlowdown,
  mean,
  median,
  quantile,
  type Slowdown,
} from './statistics.ts'
import type { ConditionSample } from './testbed.ts'

/** The maximum allowed slowdown of a foreground workload (requirement M-7). */
const LIMIT = 0.05
/**
 * The 99th percentile of the iteration time may grow by this much even if that exceeds `LIMIT`: an animation frame with this
 * delay is still on time. In a short run, that percentile is the one iteration that runs while the tasks are being frozen
 * after the user returns. The time to freeze them has its own limit (measurement M-6).
 */
const P99_ALLOWANCE: Milliseconds = 4
/** Tasks must use at least this percentage of all CPUs, or the measurement is inconclusive. */
const MIN_TASK_CPU_PERCENT = 5
/** The baseline relies on frozen tasks. Their CPU share also covers the warm-up before the input, so it is never zero. */
const MAX_FROZEN_CPU_PERCENT = 20
/** Added to each workload's scatter, so that one whose first pairs happen to agree still gets more rounds. */
const MIN_SCATTER = 0.03

/** One measurement of several conditions. It always includes the baseline. */
export type MeasurementRound = Readonly<Partial<Record<InterferenceCondition, ConditionSample>>>

const STATISTICS = ['median', 'p99'] as const

export interface SlowdownRow extends Slowdown {
  readonly foreground: ForegroundWorkload
  readonly statistic: (typeof STATISTICS)[number]
  /** The number of paired measurements. */
  readonly pairs: number
  readonly verdict: InterferenceVerdict
}

export interface ConditionReport {
  readonly condition: Exclude<InterferenceCondition, 'alone'>
  readonly verdict: InterferenceVerdict
  /** The mean CPU percentages of the samples; null if unknown. */
  readonly own: number | null
  readonly others: number | null
  readonly rows: readonly SlowdownRow[]
}

export interface InterferenceReport {
  /** The verdict for the default rules. */
  readonly verdict: InterferenceVerdict
  /** Why the verdict is `inconclusive`; otherwise null. */
  readonly reason: string | null
  readonly limit: number
  readonly conditions: readonly ConditionReport[]
}

/**
 * Evaluates the measured rounds, and returns a verdict for each condition and overall.
 * @param autogroup whether the kernel divides CPU time between sessions first (sched_autogroup). Only then does a
 * low-priority program in its own session cause a slowdown
 */
export function judgeInterference(
  rounds: readonly MeasurementRound[],
  autogroup: boolean,
  random: Random,
): InterferenceReport {
  const others = INTERFERENCE_CONDITIONS.filter((name) => name !== 'alone')
  const noise = compareWithBaseline(rounds, 'alone-again', random)
  const conditions = others.map((name) => conditionReport(rounds, name, noise, random))
  const of = (names: readonly InterferenceCondition[]): ConditionReport[] =>
    conditions.filter(({ condition }) => names.includes(condition))
  const controls: InterferenceCondition[] = autogroup
    ? ['control-normal', 'control-nice']
    : ['control-normal']
  const ineffective = of(controls).filter(({ verdict }) => verdict !== 'fail')
  const verdict = combineVerdicts(of(CONDITIONS_UNDER_DEFAULT_RULES).map((one) => one.verdict))
  const own = of(['returning'])[0]?.own ?? null
  let reason: string | null = null
  if (ineffective.length > 0)
    reason = `${ineffective.map(({ condition }) => condition).join(' and ')} should have caused a slowdown, but did not, so the measurement is not reliable`
  else if (own !== null && own < MIN_TASK_CPU_PERCENT)
    reason = 'the tasks got hardly any processor time: other programs used it'
  else if ((of(['frozen'])[0]?.own ?? 0) > MAX_FROZEN_CPU_PERCENT)
    reason = 'the tasks kept computing after the input, so there is no baseline: freezing does not work'
  else if (verdict === 'inconclusive')
    reason =
      'the two baseline measurements differ too much: other programs are running, or the run was too short'
  return { verdict: reason === null ? verdict : 'inconclusive', reason, limit: LIMIT, conditions }
}

/** The workloads whose intervals are too wide for a verdict. None once there is an overall verdict. */
export function listUndecided({ verdict, conditions }: InterferenceReport): ForegroundWorkload[] {
  const rows = conditions.flatMap((one) =>
    CONDITIONS_UNDER_DEFAULT_RULES.some((name) => name === one.condition) ? one.rows : [],
  )
  const undecided = rows.filter((row) => row.statistic === 'median' && row.verdict === 'inconclusive')
  return verdict === 'inconclusive' ? [...new Set(undecided.map(({ foreground }) => foreground))] : []
}

/**
 * Returns the workload whose confidence interval is likely the widest, which gains most from another round. The choice depends
 * only on how much the pairs scatter, not on their slowdown.
 */
export function chooseLeastCertain(rounds: readonly MeasurementRound[]): ForegroundWorkload {
  const width = (foreground: ForegroundWorkload, condition: InterferenceCondition): number => {
    const { alone, beside } = pairUp(rounds, condition, foreground)
    const logs = alone.map((times, pair) => Math.log(median(beside[pair] ?? []) / median(times)))
    return (quantile(logs, 0.8) - quantile(logs, 0.2) + MIN_SCATTER) / Math.sqrt(logs.length)
  }
  const uncertainty = (foreground: ForegroundWorkload): number =>
    Math.max(width(foreground, 'alone-again'), width(foreground, 'returning'))
  return FOREGROUND_WORKLOADS.reduce((a, b) => (uncertainty(b) > uncertainty(a) ? b : a))
}

/** The iteration times of each round that has measured a workload under both the baseline and `condition`. */
function pairUp(
  rounds: readonly MeasurementRound[],
  condition: InterferenceCondition,
  foreground: ForegroundWorkload,
): Record<'alone' | 'beside', (readonly number[])[]> {
  const paired = rounds.filter((round) => round[condition]?.times[foreground] !== undefined)
  const timesUnder = (name: InterferenceCondition) =>
    paired.map((round) => round[name]?.times[foreground] ?? [])
  return { alone: timesUnder('alone'), beside: timesUnder(condition) }
}

type Comparison = Omit<SlowdownRow, 'verdict'>

/** The slowdown of each workload under `condition` against the baseline, for each statistic. */
function compareWithBaseline(
  rounds: readonly MeasurementRound[],
  condition: InterferenceCondition,
  random: Random,
): readonly Comparison[] {
  return FOREGROUND_WORKLOADS.flatMap((foreground) => {
    const { alone, beside } = pairUp(rounds, condition, foreground)
    return STATISTICS.map((statistic) => ({
      foreground,
      statistic,
      pairs: alone.length,
      ...(statistic === 'p99'
        ? estimateP99Slowdown(alone, beside, random)
        : estimateSlowdown(alone.map(median), beside.map(median), random)),
    }))
  })
}

/** @param noise the apparent slowdown between two runs without load */
function conditionReport(
  rounds: readonly MeasurementRound[],
  condition: Exclude<InterferenceCondition, 'alone'>,
  noise: readonly Comparison[],
  random: Random,
): ConditionReport {
  const compared = condition === 'alone-again' ? noise : compareWithBaseline(rounds, condition, random)
  const rows = compared.map((row, index): SlowdownRow => {
    const baseline = rounds.flatMap((round) => round.alone?.times[row.foreground] ?? [])
    const limit = row.statistic === 'p99' ? Math.max(LIMIT, P99_ALLOWANCE / quantile(baseline, 0.99)) : LIMIT
    return { ...row, verdict: judgeSlowdown(row, noise[index] as Comparison, limit) }
  })
  const average = (key: 'own' | 'others'): number | null => {
    const shares = rounds.flatMap((round) => round[condition]?.[key] ?? [])
    return shares.length === 0 ? null : mean(shares)
  }
  // An inconclusive 99th percentile is ignored, because it rests on few samples.
  const judged = rows.filter(({ statistic, verdict }) => statistic === 'median' || verdict === 'fail')
  const verdict = combineVerdicts(judged.map((row) => row.verdict))
  return { condition, verdict, own: average('own'), others: average('others'), rows }
}

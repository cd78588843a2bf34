import type { Random } from '@askee/core'

/** A relative slowdown against the baseline: 0.05 is 5 %. `low` and `high` bound its 95 % confidence interval. */
export interface Slowdown {
  readonly middle: number
  readonly low: number
  readonly high: number
  /** Like `low`, but with a Bonferroni correction for the number of comparisons in a run. */
  readonly least: number
}

export type InterferenceVerdict = 'pass' | 'fail' | 'inconclusive'

const RESAMPLES = 2000
const TAIL_PROBABILITY = 0.025
/** Number of comparisons behind a verdict: seven workloads, two statistics and two conditions. */
const COMPARISONS = 28
const SLOWEST = 0.01

export function quantile(values: readonly number[], share: number): number {
  const sorted = values.toSorted((a, b) => a - b)
  return sorted[Math.min(sorted.length - 1, Math.floor(sorted.length * share))] ?? Number.NaN
}

/** Averages the two middle values of an even count. The upper one alone would make a short block look slower than it is. */
export function median(values: readonly number[]): number {
  return mean(values.toSorted((a, b) => a - b).slice((values.length - 1) >> 1, (values.length >> 1) + 1))
}

/**
 * Estimates the slowdown by a bootstrap over paired rounds. Pairing cancels slow drift, and the interquartile mean ignores the
 * pairs in which another program disturbed one side. The 99th percentile covers rare delays.
 * @param baseline one value for each round, without load
 * @param loaded the values under load, for the same rounds
 */
export function estimateSlowdown(
  baseline: readonly number[],
  loaded: readonly number[],
  random: Random,
): Slowdown {
  const logs = baseline.map((value, round) => Math.log((loaded[round] ?? Number.NaN) / value))
  const means = Array.from({ length: RESAMPLES }, () =>
    interquartileMean(logs.map(() => logs[random.below(logs.length)] ?? Number.NaN)),
  )
  return slowdownFrom(interquartileMean(logs), means)
}

function interquartileMean(values: readonly number[]): number {
  const quarter = Math.floor(values.length / 4)
  return mean(values.toSorted((a, b) => a - b).slice(quarter, values.length - quarter))
}

/** Builds a slowdown with its confidence interval from an estimate and its bootstrap samples, all as log ratios. */
function slowdownFrom(middle: number, resampled: readonly number[]): Slowdown {
  const at = (share: number): number => Math.expm1(quantile(resampled, share))
  return {
    middle: Math.expm1(middle),
    low: at(TAIL_PROBABILITY),
    high: at(1 - TAIL_PROBABILITY),
    least: at(TAIL_PROBABILITY / COMPARISONS),
  }
}

/**
 * Like {@link estimateSlowdown}, for the 99th percentile. Samples are pooled, because a single round has too few.
 * @param baseline the samples of each round, without load
 * @param loaded the samples under load, for the same rounds
 */
export function estimateP99Slowdown(
  baseline: readonly (readonly number[])[],
  loaded: readonly (readonly number[])[],
  random: Random,
): Slowdown {
  const slowest = [baseline, loaded].map(weightedP99)
  const ratio = (weights: readonly number[]): number => {
    const [before = Number.NaN, after = Number.NaN] = slowest.map((of) => of(weights))
    return Math.log(after / before)
  }
  const ratios = Array.from({ length: RESAMPLES }, () => {
    const weights = baseline.map(() => 0)
    for (const _ of baseline) weights[random.below(baseline.length)]!++
    return ratio(weights)
  })
  return slowdownFrom(ratio(baseline.map(() => 1)), ratios)
}

/** Returns a function that computes the 99th percentile of the pooled samples, given a weight for each round. */
function weightedP99(rounds: readonly (readonly number[])[]): (weights: readonly number[]) => number {
  const samples = rounds
    .flatMap((round, index) => round.map((value) => ({ value, index })))
    .sort((a, b) => b.value - a.value)
  return (weights) => {
    let left = rounds.reduce((sum, { length }, index) => sum + length * (weights[index] ?? 0), 0) * SLOWEST
    for (const { value, index } of samples) {
      left -= weights[index] ?? 0
      if (left < 0) return value
    }
    return Number.NaN
  }
}

/**
 * Decides whether a slowdown is within `limit`.
 * @param noise the apparent slowdown between two runs without load. Unless its confidence interval lies within the limit on
 * both sides, the verdict is never `pass`
 */
export function judgeSlowdown(
  { least, high }: Slowdown,
  noise: Slowdown,
  limit: number,
): InterferenceVerdict {
  if (least > Math.max(limit, noise.high)) return 'fail'
  return Math.max(high, noise.high, -noise.low) < limit ? 'pass' : 'inconclusive'
}

/** `fail` if any verdict fails, `pass` if all pass, and otherwise `inconclusive`. */
export function combineVerdicts(verdicts: readonly InterferenceVerdict[]): InterferenceVerdict {
  if (verdicts.includes('fail')) return 'fail'
  return verdicts.every((one) => one === 'pass') ? 'pass' : 'inconclusive'
}

export function mean(values: readonly number[]): number {
  return values.reduce((sum, value) => sum + value, 0) / values.length
}

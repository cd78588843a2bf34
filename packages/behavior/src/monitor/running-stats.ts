import type { RunningStats } from './records.ts'

export const EMPTY_STATS: RunningStats = { count: 0, mean: 0, variance: 0 }

/** Effective history length: a week of five-minute windows, to cover weekly patterns. */
const HISTORY_LENGTH = 2016
/** Outliers are clamped to this many standard deviations, so that an attack barely shifts the baseline. */
const CLAMP_SIGMAS = 3
/** Outliers are clamped only after this many samples. With fewer, normal values would be clamped too. */
const MIN_SAMPLES = 12

/** Adds a value, whose sampling variance is `noise`, to the exponentially weighted mean and variance. */
export function updateStats(stats: RunningStats, value: number, noise: number): RunningStats {
  const { count, mean, variance } = stats
  const reach = CLAMP_SIGMAS * Math.sqrt(Math.max(variance, noise))
  const clamped = count < MIN_SAMPLES ? value : Math.min(mean + reach, Math.max(mean - reach, value))
  const weight = 1 / Math.min(count + 1, HISTORY_LENGTH)
  const deviation = clamped - mean
  return {
    count: count + 1,
    mean: mean + weight * deviation,
    variance: (1 - weight) * (variance + weight * deviation * deviation),
  }
}

/** The score reaches its maximum at a probability of 10^-DECADES. */
const DECADES = 4

/** Maps a probability to a score on a logarithmic scale: 0 for a certain event, up to 1 for one in 10,000 or rarer. */
export function probabilityToAnomalyScore(chance: number): number {
  return Math.min(1, Math.max(0, -Math.log10(chance) / DECADES))
}

/** Scores a value, whose sampling variance is `noise`, from 0 to 1 by its two-sided tail probability under Student's t. */
export function computeDeviationScore(stats: RunningStats, value: number, noise: number): number {
  const { count, mean, variance } = stats
  if (count < 2) return 0
  const distance = Math.abs(value - mean) / Math.sqrt(Math.max(variance, noise) * (1 + 1 / count))
  return probabilityToAnomalyScore(tailProbability(studentToNormal(distance, count - 1)))
}

/** Converts Student's t to the equivalent normal deviate (D. L. Wallace, 1959), within a few percent. */
function studentToNormal(t: number, freedom: number): number {
  return ((8 * freedom + 1) / (8 * freedom + 3)) * Math.sqrt(freedom * Math.log1p((t * t) / freedom))
}

/** Two-sided normal tail probability (Abramowitz and Stegun, 7.1.26), accurate to 1.5e-7. */
function tailProbability(z: number): number {
  const x = z / Math.SQRT2
  const t = 1 / (1 + 0.3275911 * x)
  const series =
    t * (0.254829592 + t * (-0.284496736 + t * (1.421413741 + t * (-1.453152027 + t * 1.061405429))))
  return series * Math.exp(-x * x)
}

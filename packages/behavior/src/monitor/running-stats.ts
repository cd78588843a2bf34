import type { Usual } from './records.ts'

export const NOTHING_LEARNED: Usual = { count: 0, mean: 0, variance: 0 }

/** Values after which the oldest hardly count: a week of windows of five minutes, as people's weeks repeat. */
const MEMORY = 2016
/** A value further away, in standard deviations, is learned as if it were just so far: an attack teaches little. */
const BOUND = 3
/** Below, a bound would keep out what is usual. */
const FIRST = 12

/**
 * Learns one more value (exponentially weighted mean and variance).
 * @param noise variance that the value has by chance alone
 */
export function learn(usual: Usual, value: number, noise: number): Usual {
  const { count, mean, variance } = usual
  const reach = BOUND * Math.sqrt(Math.max(variance, noise))
  const taken = count < FIRST ? value : Math.min(mean + reach, Math.max(mean - reach, value))
  const weight = 1 / Math.min(count + 1, MEMORY)
  const away = taken - mean
  return {
    count: count + 1,
    mean: mean + weight * away,
    variance: (1 - weight) * (variance + weight * away * away),
  }
}

/** The surprise of a chance of one in ten thousand, which is the whole surprise. */
const DECADES = 4

/** 0 for what happens daily, 1 for a chance of one in ten thousand or less: min(1, −log₁₀ p ÷ 4). */
export function surpriseOf(chance: number): number {
  return Math.min(1, Math.max(0, -Math.log10(chance) / DECADES))
}

/**
 * How surprising a value is, 0 to 1, by Student's distribution for what is known of the usual one.
 * @param noise variance that the value has by chance alone
 */
export function surprise({ count, mean, variance }: Usual, value: number, noise: number): number {
  if (count < 2) return 0
  const distance = Math.abs(value - mean) / Math.sqrt(Math.max(variance, noise) * (1 + 1 / count))
  return surpriseOf(outside(normalOf(distance, count - 1)))
}

/** Student's t as the normal deviate of the same probability (D. L. Wallace, 1959); right to some percent. */
function normalOf(t: number, freedom: number): number {
  return ((8 * freedom + 1) / (8 * freedom + 3)) * Math.sqrt(freedom * Math.log1p((t * t) / freedom))
}

/** Probability that a normal deviate is further from 0 than z (Abramowitz and Stegun, 7.1.26): right to 1.5e-7. */
function outside(z: number): number {
  const x = z / Math.SQRT2
  const t = 1 / (1 + 0.3275911 * x)
  const series =
    t * (0.254829592 + t * (-0.284496736 + t * (1.421413741 + t * (-1.453152027 + t * 1.061405429))))
  return series * Math.exp(-x * x)
}

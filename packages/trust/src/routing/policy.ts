import type { RoutingStrategy } from './score.ts'

interface Trials {
  readonly count: number
  /** Mean reward, from 0 to 1. */
  readonly mean: number
}

/** The trial count and mean reward of each routing strategy, for one kind of task. */
export type StrategyStats = Readonly<Partial<Record<RoutingStrategy, Trials>>>

/** Each new trial multiplies the weight of older trials by this factor, so only about the last thousand trials matter. */
const DISCOUNT = 0.999
/** Weight of the exploration term in the UCB1 bound. It is about as large as the variation in one strategy's rewards. */
const EXPLORATION = 0.2

/** Updates the statistics with one trial of a strategy, whose reward is from 0 to 1. */
export function addStrategyReward(
  stats: StrategyStats,
  strategy: RoutingStrategy,
  reward: number,
): StrategyStats {
  const next: Partial<Record<RoutingStrategy, Trials>> = {}
  for (const [name, { count, mean }] of Object.entries(stats))
    next[name as RoutingStrategy] = { count: count * DISCOUNT, mean }
  const { count, mean } = next[strategy] ?? { count: 0, mean: 0 }
  next[strategy] = { count: count + 1, mean: mean + (reward - mean) / (count + 1) }
  return next
}

/**
 * Chooses the strategy with the highest upper confidence bound (UCB1: P. Auer, N. Cesa-Bianchi, P. Fischer,
 * "Finite-time Analysis of the Multiarmed Bandit Problem", 2002).
 */
export function nextStrategy(
  stats: StrategyStats,
  among: readonly [RoutingStrategy, ...RoutingStrategy[]],
): RoutingStrategy {
  const all = among.reduce((sum, strategy) => sum + (stats[strategy]?.count ?? 0), 0)
  const upperBound = (strategy: RoutingStrategy): number => {
    const { count, mean } = stats[strategy] ?? { count: 0, mean: 0 }
    if (count < 1) return Number.POSITIVE_INFINITY
    return mean + EXPLORATION * Math.sqrt((2 * Math.log(all)) / count)
  }
  return among.reduce((best, strategy) => (upperBound(strategy) > upperBound(best) ? strategy : best))
}

import type { Milliseconds } from '@askee/core'

/** The inputs to a node's score. All but the latency range from 0 to 1. */
export interface NodeScoreFactors {
  /** The node's success rate on this kind of task. */
  readonly affinity: number
  /** The node's reputation. */
  readonly trust: number
  /** Fraction of the node's capacity in use. */
  readonly load: number
  /** The node's relative speed on this kind of task; 0.5 is average. */
  readonly capability: number
  /** Probability that the node gives wrong results. */
  readonly anomaly: number
  /** Round-trip time. Null until measured. */
  readonly latency: Milliseconds | null
}

/**
 * Strategies for ranking nodes.
 * - `semantic`: ranks by `combinedScore`
 * - `trust-first`, `least-loaded`, `lowest-latency`, `capability-match`: each ranks by a single factor
 * - `redundant`: ranks by `combinedScore`, but picks several nodes that are unlikely to fail together (`chooseDisjointPaths`)
 */
export const ROUTING_STRATEGIES = [
  'semantic',
  'trust-first',
  'least-loaded',
  'lowest-latency',
  'capability-match',
  'redundant',
] as const
export type RoutingStrategy = (typeof ROUTING_STRATEGIES)[number]

/**
 * The fraction of its score that a node loses if its anomaly score is 1. A newcomer has a high anomaly score, but still keeps
 * over half of its routing score.
 */
export const ANOMALY_PENALTY = 0.5
/** The latency that scores 0.5. A node whose latency has not been measured is assumed to have this latency. */
const REFERENCE_LATENCY: Milliseconds = 100

/** The combined score, from 0 to 1. Higher scores get work first. */
export function combinedScore({ affinity, trust, load, capability, anomaly }: NodeScoreFactors): number {
  const weighted = 0.3 * affinity + 0.3 * trust + 0.2 * (1 - load) + 0.2 * capability
  return weighted * (1 - anomaly * ANOMALY_PENALTY)
}

/** Scores a node from 0 to 1 by one strategy. The anomaly penalty applies to all strategies. */
export function scoreByStrategy(strategy: RoutingStrategy, node: NodeScoreFactors): number {
  const anomalyFactor = 1 - node.anomaly * ANOMALY_PENALTY
  switch (strategy) {
    case 'semantic':
    case 'redundant':
      return combinedScore(node)
    case 'trust-first':
      return node.trust * anomalyFactor
    case 'least-loaded':
      return (1 - node.load) * anomalyFactor
    case 'lowest-latency':
      return (REFERENCE_LATENCY / (REFERENCE_LATENCY + (node.latency ?? REFERENCE_LATENCY))) * anomalyFactor
    case 'capability-match':
      return node.capability * anomalyFactor
  }
}

/**
 * A reason for a node's high or low rank.
 * - `reliable`: the node nearly always returns a result. `unreliable`: it often does not.
 * - `reputable`: the node has returned many right results. `unproven`: few of its results have been judged.
 * - `quick`, `slow`: the node's speed compared with other nodes on the same kind of task.
 */
export type RankReason = 'reliable' | 'unreliable' | 'reputable' | 'unproven' | 'quick' | 'slow'

/** A factor of a node's score is reported as a reason only if it differs from the neutral 0.5 by at least this much. */
const MIN_DEVIATION = 0.15

export function explainRank({ affinity, trust, capability }: NodeScoreFactors): RankReason[] {
  const factors = [
    [affinity, 'reliable', 'unreliable'],
    [trust, 'reputable', 'unproven'],
    [capability, 'quick', 'slow'],
  ] as const
  return factors.flatMap(([share, good, bad]) => {
    if (Math.abs(share - 0.5) < MIN_DEVIATION) return []
    return share > 0.5 ? good : bad
  })
}

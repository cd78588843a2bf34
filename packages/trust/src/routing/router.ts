import { BoundedMap, type LeaseId, type Milliseconds, type NodeId, type Timestamp } from '@askee/core'
import { chooseDisjointPaths, type PathCandidate } from './paths.ts'
import { addStrategyReward, nextStrategy, type StrategyStats } from './policy.ts'
import {
  combinedScore,
  explainRank,
  type NodeScoreFactors,
  type RankReason,
  type RoutingStrategy,
  scoreByStrategy,
} from './score.ts'

/** The current strategy, with a function that scores nodes by it. */
export interface NodeRankingPolicy {
  readonly strategy: RoutingStrategy
  /**
   * Scores a node from 0 to 1.
   * @param load fraction of the node's capacity in use
   */
  worthOf(node: NodeId, load: number): number
}

/** Tracks the performance of nodes and strategies over all campaigns, in memory. */
export interface Router {
  /**
   * Records a node's offer to work.
   * @param operator the node's owner, if known
   * @returns the node's failures since it last returned a result, or undefined if it had none
   */
  met(node: NodeId, operator?: NodeId): FailureStreak | undefined
  /** Creates the router for one campaign. `content` is the campaign's task kind. */
  open(content: string): CampaignRouter
  /**
   * Chooses low-latency relays whose operators and networks differ from each other. A node that is not eligible for work is
   * chosen only as a last resort.
   */
  relays(known: readonly MeasuredRelay[], count: number, taken?: readonly MeasuredRelay[]): readonly NodeId[]
  /** Returns the node's rank among all nodes that offered to work, or undefined if it made no offer. */
  placeOf(node: NodeId): NodeRank | undefined
}

export interface MeasuredRelay {
  readonly node: NodeId
  /** Round-trip time. Null until measured. */
  readonly latency: Milliseconds | null
  /** The relay's network prefix. */
  readonly network: string
  readonly isUsed: boolean
}

/** A node's rank over all task kinds. `others` is the number of other nodes, and `before` counts those with a lower score. */
export interface NodeRank {
  readonly before: number
  readonly others: number
  readonly reasons: readonly RankReason[]
  /** Consecutive failures to return a result. */
  readonly failures: number
}

/** Ranks nodes for one campaign, whose tasks take roughly equal time. */
export interface CampaignRouter {
  /** Chooses a strategy and returns its ranking. Leases assigned before the next call count as trials of that strategy. */
  next(): NodeRankingPolicy
  /** Records the round-trip time of a request to the node. */
  reached(node: NodeId, latency: Milliseconds): void
  handedOut(lease: LeaseId, node: NodeId): void
  answered(lease: LeaseId, node: NodeId, took: Milliseconds): void
  /** Records that a lease was lost or timed out. */
  failed(lease: LeaseId, now: Timestamp): void
  /** Forgets a lease that is no longer needed, without penalty. */
  returned(lease: LeaseId): void
}

/** A node's consecutive failures to return a result. */
export interface FailureStreak {
  readonly count: number
  readonly last: Timestamp
}

/** A node's reputation and anomaly score. */
export type TrustScores = Pick<NodeScoreFactors, 'trust' | 'anomaly'>

/** The strategies that assign tasks. `redundant` is left out: replicas already go to different operators where possible. */
const WORK_STRATEGIES = [
  'semantic',
  'trust-first',
  'least-loaded',
  'lowest-latency',
  'capability-match',
] as const
/** Maximum number of tracked nodes. The oldest entry is evicted first. */
const MAX_NODES = 100_000
/** Leases that a node loses within this window count as one failure. */
const FAILURE_WINDOW: Milliseconds = 1000
/** A relay in use is replaced only by a relay that scores this many times higher, because a change makes peers reconnect. */
const RELAY_SWITCH_FACTOR = 4
/** Weight of the newest sample in the exponential moving averages. */
const SMOOTHING = 0.125

type Skill = Pick<NodeScoreFactors, 'affinity' | 'capability'>
const UNTRIED: Skill = { affinity: 0.5, capability: 0.5 }

interface NodeStats {
  judged: TrustScores
  operator?: NodeId | undefined
  latency: Milliseconds | null
  failures?: FailureStreak | undefined
  /** The node's success rate and speed, by task kind. */
  readonly skills: Map<string, Skill>
}

/**
 * Creates a router.
 * @param judge returns a node's trust scores, and is called when the node offers to work. By default all nodes count as unknown.
 * @param mayWork returns whether a node is eligible for work. By default all nodes are.
 */
export function createRouter(
  judge: (node: NodeId) => TrustScores = () => ({ trust: 0, anomaly: 1 }),
  mayWork: (node: NodeId) => boolean = () => true,
): Router {
  const nodes = new BoundedMap<NodeId, NodeStats>(MAX_NODES)
  const strategyStats = new Map<string, StrategyStats>()

  const statsOf = (node: NodeId): NodeStats => {
    const known = nodes.get(node)
    if (known !== undefined) return known
    const stats: NodeStats = { judged: judge(node), latency: null, skills: new Map() }
    nodes.set(node, stats)
    return stats
  }

  /** Records a lease's outcome. `speed` is 0 for no result, 0.5 for average speed, and always below 1. */
  const learn = (content: string, node: NodeId, strategy: RoutingStrategy, speed: number): void => {
    strategyStats.set(content, addStrategyReward(strategyStats.get(content) ?? {}, strategy, speed))
    const { skills } = statsOf(node)
    const { affinity, capability } = skills.get(content) ?? UNTRIED
    skills.set(content, {
      affinity: movingAverage(affinity, speed > 0 ? 1 : 0),
      capability: movingAverage(capability, speed),
    })
  }

  const candidateOf = ({ judged, latency, skills }: NodeStats): NodeScoreFactors => {
    const all = skills.size === 0 ? [UNTRIED] : [...skills.values()]
    const over = (of: keyof Skill): number => all.reduce((sum, skill) => sum + skill[of], 0) / all.length
    return { ...judged, affinity: over('affinity'), capability: over('capability'), latency, load: 0 }
  }

  const relayPath = ({ node, latency, network, isUsed }: MeasuredRelay): PathCandidate => {
    const { judged, operator } = nodes.get(node) ?? { judged: judge(node) }
    const worth = scoreByStrategy('lowest-latency', { ...judged, ...UNTRIED, latency, load: 0 })
    return {
      node,
      worth: mayWork(node) ? worth * (isUsed ? RELAY_SWITCH_FACTOR : 1) : 0,
      risks: [network, ...(operator === undefined ? [] : [operator])],
    }
  }

  return {
    relays: (known, count, taken = []) =>
      chooseDisjointPaths(known.map(relayPath), count, taken.map(relayPath)).map(({ node }) => node),
    placeOf(node) {
      const stats = nodes.get(node)
      if (stats === undefined) return undefined
      const candidate = candidateOf(stats)
      const own = combinedScore(candidate)
      const before = [...nodes.values()].filter((other) => combinedScore(candidateOf(other)) < own).length
      const failures = stats.failures?.count ?? 0
      return { before, others: nodes.size - 1, reasons: explainRank(candidate), failures }
    },
    met(node, operator) {
      const stats = statsOf(node)
      stats.judged = judge(node)
      stats.operator = operator
      return stats.failures
    },
    open(content) {
      const leases = new Map<LeaseId, { readonly node: NodeId; readonly strategy: RoutingStrategy }>()
      let strategy: RoutingStrategy = WORK_STRATEGIES[0]
      let averageTime: Milliseconds | null = null
      const end = (lease: LeaseId, speed: () => number): NodeStats | undefined => {
        const assignment = leases.get(lease)
        if (!leases.delete(lease) || assignment === undefined) return undefined
        learn(content, assignment.node, assignment.strategy, speed())
        return statsOf(assignment.node)
      }
      return {
        next() {
          strategy = nextStrategy(strategyStats.get(content) ?? {}, WORK_STRATEGIES)
          const chosen = strategy
          const worthOf = (node: NodeId, load: number): number => {
            const { judged, latency, skills } = statsOf(node)
            const { trust, anomaly } = judged
            const { affinity, capability } = skills.get(content) ?? UNTRIED
            // Avoid object spread: this runs for up to 64 nodes per replica, and spreading costs more than scoring.
            return scoreByStrategy(chosen, { affinity, capability, trust, anomaly, latency, load })
          }
          return { strategy, worthOf }
        },
        reached(node, latency) {
          const stats = statsOf(node)
          stats.latency = movingAverage(stats.latency ?? latency, latency)
        },
        handedOut: (lease, node) => void leases.set(lease, { node, strategy }),
        answered(lease, node, took) {
          // Even a late result ends the failure streak.
          statsOf(node).failures = undefined
          end(lease, () => {
            averageTime = movingAverage(averageTime ?? took, took)
            // Add a millisecond to both times so that instant tasks score 0.5.
            return (averageTime + 1) / (averageTime + took + 2)
          })
        },
        failed(lease, now) {
          const stats = end(lease, () => 0)
          if (stats === undefined) return
          const { count, last } = stats.failures ?? { count: 0, last: 0 }
          if (now - last >= FAILURE_WINDOW) stats.failures = { count: count + 1, last: now }
        },
        returned: (lease) => void leases.delete(lease),
      }
    },
  }
}

function movingAverage(before: number, now: number): number {
  return before + SMOOTHING * (now - before)
}

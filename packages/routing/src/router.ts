import type { LeaseId, Milliseconds, NodeId, Timestamp } from '@askee/core'
import { disjointPaths, type Path } from './paths.ts'
import { type Experience, learned, nextStrategy } from './policy.ts'
import { type Reason, reasonsOf } from './reasons.ts'
import { type Candidate, type Strategy, scoreOf, worthOf } from './score.ts'

/** Who is asked first, as things stand. */
export interface Route {
  readonly strategy: Strategy
  /** From 0 to 1. @param load how much of what it can take the node has, 0 to 1 */
  worthOf(node: NodeId, load: number): number
}

/** What was seen of nodes and strategies since the start, over all campaigns. */
export interface Routes {
  /**
   * The node offered itself.
   * @param operator whose node it is; default: nobody knows
   * @returns how it failed since its last answer; undefined if it did not
   */
  met(node: NodeId, operator?: NodeId): Failures | undefined
  /** @param content the kind of content that the campaign's tasks have */
  open(content: string): CampaignRoutes
  /** Over which relays messages go: near ones of different operators and networks, and none that gets no work while there is another. */
  relays(known: readonly Relay[], count: number, taken?: readonly Relay[]): readonly NodeId[]
  /** Where the node stands among all that offered themselves; undefined when it did not. */
  placeOf(node: NodeId): Place | undefined
}

export interface Relay {
  readonly node: NodeId
  /** Of a message to it and back; null while nobody has measured it. */
  readonly latency: Milliseconds | null
  /** Its part of the internet. */
  readonly network: string
  readonly isUsed: boolean
}

/** Whom a node comes before, by its score over all kinds of content. */
export interface Place {
  readonly before: number
  readonly others: number
  readonly reasons: readonly Reason[]
  /** Times that it gave no answer, in a row. */
  readonly failures: number
}

/** The same for one campaign, whose tasks take about as long as each other. */
export interface CampaignRoutes {
  /** By the strategy that served this kind of content best, or that is to be tried. It counts for what is handed out until the next call. */
  next(): Route
  /** A message to the node was answered. */
  reached(node: NodeId, latency: Milliseconds): void
  handedOut(lease: LeaseId, node: NodeId): void
  answered(lease: LeaseId, node: NodeId, took: Milliseconds): void
  /** No answer will come, or none in time. */
  failed(lease: LeaseId, now: Timestamp): void
  /** Nobody waits for the answer any more, and nobody waited in vain. */
  returned(lease: LeaseId): void
}

/** Times that a node gave no answer, in a row. */
export interface Failures {
  readonly count: number
  readonly last: Timestamp
}

/** What others think of a node's results. */
export type Judgement = Pick<Candidate, 'trust' | 'anomaly'>

/** For one node at a time. That the copies of a task have little in common is a rule, whatever the strategy. */
const FOR_WORK = ['semantic', 'trust-first', 'least-loaded', 'lowest-latency', 'capability-match'] as const
/** Nodes remembered at most; who was met first is forgotten first. */
const MAX_NODES = 20_000
/** What a node loses within this time is one failure. */
const TOGETHER: Milliseconds = 1000
/** A relay is left for one that is worth so many times more: those who reach this node over it have to connect anew. */
const MUCH_BETTER = 4
/** Share of the newest observation in a mean. */
const NEWEST = 0.125

type Skill = Pick<Candidate, 'affinity' | 'capability'>
const UNTRIED: Skill = { affinity: 0.5, capability: 0.5 }

interface Seen {
  judged: Judgement
  operator?: NodeId | undefined
  latency: Milliseconds | null
  failures?: Failures | undefined
  /** By kind of content. */
  readonly skills: Map<string, Skill>
}

/**
 * @param judge asked when a node offers itself; default: nobody is known
 * @param mayWork whether a node gets work at all; default: everybody
 */
export function createRoutes(
  judge: (node: NodeId) => Judgement = () => ({ trust: 0, anomaly: 1 }),
  mayWork: (node: NodeId) => boolean = () => true,
): Routes {
  const nodes = new Map<NodeId, Seen>()
  const experiences = new Map<string, Experience>()

  const seenOf = (node: NodeId): Seen => {
    const known = nodes.get(node)
    if (known !== undefined) return known
    const seen: Seen = { judged: judge(node), latency: null, skills: new Map() }
    const [oldest] = nodes.keys()
    if (nodes.size >= MAX_NODES && oldest !== undefined) nodes.delete(oldest)
    nodes.set(node, seen)
    return seen
  }

  /** @param quickness 0: no answer; 0.5: as quick as usual; below 1 */
  const learn = (content: string, node: NodeId, strategy: Strategy, quickness: number): void => {
    experiences.set(content, learned(experiences.get(content) ?? {}, strategy, quickness))
    const { skills } = seenOf(node)
    const { affinity, capability } = skills.get(content) ?? UNTRIED
    skills.set(content, {
      affinity: mean(affinity, quickness > 0 ? 1 : 0),
      capability: mean(capability, quickness),
    })
  }

  const candidateOf = ({ judged, latency, skills }: Seen): Candidate => {
    const all = skills.size === 0 ? [UNTRIED] : [...skills.values()]
    const over = (of: keyof Skill): number => all.reduce((sum, skill) => sum + skill[of], 0) / all.length
    return { ...judged, affinity: over('affinity'), capability: over('capability'), latency, load: 0 }
  }

  const pathOver = ({ node, latency, network, isUsed }: Relay): Path => {
    const { judged, operator } = nodes.get(node) ?? { judged: judge(node) }
    const worth = worthOf('lowest-latency', { ...judged, ...UNTRIED, latency, load: 0 })
    return {
      node,
      worth: mayWork(node) ? worth * (isUsed ? MUCH_BETTER : 1) : 0,
      risks: [network, ...(operator === undefined ? [] : [operator])],
    }
  }

  return {
    relays: (known, count, taken = []) =>
      disjointPaths(known.map(pathOver), count, taken.map(pathOver)).map(({ node }) => node),
    placeOf(node) {
      const seen = nodes.get(node)
      if (seen === undefined) return undefined
      const candidate = candidateOf(seen)
      const own = scoreOf(candidate)
      const before = [...nodes.values()].filter((other) => scoreOf(candidateOf(other)) < own).length
      const failures = seen.failures?.count ?? 0
      return { before, others: nodes.size - 1, reasons: reasonsOf(candidate), failures }
    },
    met(node, operator) {
      const seen = seenOf(node)
      seen.judged = judge(node)
      seen.operator = operator
      return seen.failures
    },
    open(content) {
      const leases = new Map<LeaseId, { readonly node: NodeId; readonly strategy: Strategy }>()
      let strategy: Strategy = FOR_WORK[0]
      let usual: Milliseconds | null = null
      const end = (lease: LeaseId, quickness: () => number): Seen | undefined => {
        const handed = leases.get(lease)
        if (!leases.delete(lease) || handed === undefined) return undefined
        learn(content, handed.node, handed.strategy, quickness())
        return seenOf(handed.node)
      }
      return {
        next() {
          strategy = nextStrategy(experiences.get(content) ?? {}, FOR_WORK)
          const by = strategy
          return {
            strategy: by,
            worthOf(node, load) {
              const { judged, latency, skills } = seenOf(node)
              const { affinity, capability } = skills.get(content) ?? UNTRIED
              // Field by field: it is asked of up to 64 nodes for each replica, and copies cost more than the score.
              return worthOf(by, {
                affinity,
                capability,
                trust: judged.trust,
                anomaly: judged.anomaly,
                latency,
                load,
              })
            },
          }
        },
        reached(node, latency) {
          const seen = seenOf(node)
          seen.latency = mean(seen.latency ?? latency, latency)
        },
        handedOut: (lease, node) => void leases.set(lease, { node, strategy }),
        answered(lease, node, took) {
          // Also when nobody waited for it any more.
          seenOf(node).failures = undefined
          end(lease, () => {
            usual = mean(usual ?? took, took)
            // A millisecond more on both sides: tasks that take no time are all as usual.
            return (usual + 1) / (usual + took + 2)
          })
        },
        failed(lease, now) {
          const seen = end(lease, () => 0)
          if (seen === undefined) return
          const { count, last } = seen.failures ?? { count: 0, last: 0 }
          if (now - last >= TOGETHER) seen.failures = { count: count + 1, last: now }
        },
        returned: (lease) => void leases.delete(lease),
      }
    },
  }
}

function mean(before: number, now: number): number {
  return before + NEWEST * (now - before)
}

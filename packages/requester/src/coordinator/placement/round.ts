import { getOrInsert, type NodeId } from '@askee/core'
import { isLagging } from '../leases/lateness.ts'
import { isDraining, isNodeAvailable, type NodeFilter } from '../leases/pool.ts'
import { limitClaimedSlots, planCapacities } from '../leases/slots.ts'
import type { StepContext } from '../state/context.ts'
import { isCredible, isOwnNode } from '../state/credibility.ts'
import { SeededIdGenerator } from '../state/entropy.ts'
import type { EventOf } from '../state/events.ts'
import type { LeaseRecord, NodeRecord } from '../state/state.ts'
import type { OpenTask } from '../state/task.ts'

/** Limits the leases that one round adds to buffers, which keeps the step short. */
const MAX_BUFFERED_PER_ROUND = 1000

type Assign = EventOf<'assign'>

/** The nodes of one assignment round. */
export interface Pool {
  /** Available nodes with spare capacity, in random order. */
  withCapacity: NodeRecord[]
  /** Available nodes, with or without spare capacity. */
  readonly available: readonly NodeRecord[]
  readonly credible: readonly NodeRecord[]
  readonly isDraining: boolean
  /** Whether some of the researcher's own nodes have spare capacity. */
  readonly hasOwnNodes: boolean
  /** How many leases the node may hold. */
  readonly capacityOf: (node: NodeRecord) => number
  /** How many of the node's slots are believed. */
  readonly slotsOf: (node: NodeRecord) => number
  /** How many more leases the round may assign. */
  leasesLeft: number
  /** Set once no more auditors can be drawn in this round. */
  isSaturated?: true
  readonly settled: boolean
  readonly entropy: SeededIdGenerator
  readonly isUnknown: (node: NodeRecord) => boolean
  readonly isLagging: (node: NodeRecord) => boolean
  /** Whether the node is still idle while the buffers are filled, and so has no partner. */
  readonly isLeftIdle: NodeFilter
  rules: PlacementRules
  readonly route: Assign['route']
}

/** A verification policy's rules for choosing nodes during one round. */
export interface PlacementRules {
  /** Nodes that get no new task, and a further replica only if no other node could take it. */
  readonly suspects: ReadonlySet<NodeId>
  /** Whether the node may get a new task. */
  mayStart(node: NodeId): boolean
  /** The cost of giving the node a replica other than a task's first. */
  voterCost(node: NodeId): 0 | 1 | 2
  /** Called for every new lease. */
  onLeased?(node: NodeId): void
  /** Called for a new lease whose node was chosen by its cost. Returns true if the task needs no other replica. */
  onChosen?(task: OpenTask, lease: LeaseRecord, isFirst: boolean): boolean
}

export const NO_RULES: PlacementRules = { suspects: new Set(), mayStart: () => true, voterCost: () => 0 }

/** Collects the nodes for a round. Returns null if nothing can be assigned. */
export function createPool(ctx: StepContext, event: Assign): Pool | null {
  const pool = collectNodes(ctx, event)
  // Only a referee's auditors get leases beyond their capacity.
  return pool.withCapacity.length > 0 || ctx.verification.arbiter.runsTasks ? pool : null
}

export function collectNodes(ctx: StepContext, event: Assign): Pool {
  const { state, now } = ctx
  const { entropy: seed, familiar, route, reconnecting, buffers } = event
  const entropy = new SeededIdGenerator(seed)
  const available = Object.values(state.nodes).filter(
    (node) => isNodeAvailable(state, node, now) && !reconnecting?.has(node.id),
  )
  const slotsOf = limitClaimedSlots(available)
  const capacityOf = planCapacities(state, available, { buffers, slotsOf, entropy })
  const withCapacity = available
    .filter((node) => node.inFlight < capacityOf(node))
    .map((node) => ({ node, tie: entropy.word() }))
  const lagging = new Map<NodeId, boolean>()
  withCapacity.sort((a, b) => a.tie - b.tie)
  return {
    withCapacity: withCapacity.map((entry) => entry.node),
    available,
    credible: available.filter(isCredible),
    isDraining: isDraining(state, available),
    hasOwnNodes: withCapacity.some(({ node }) => isOwnNode(node)),
    capacityOf,
    slotsOf,
    leasesLeft: buffers ? MAX_BUFFERED_PER_ROUND : Number.POSITIVE_INFINITY,
    settled: now - state.poolChangedAt >= state.config.policy.poolSettle,
    entropy,
    isUnknown: ({ id }) => familiar !== undefined && !familiar.has(id),
    isLagging: ({ id }) => getOrInsert(lagging, id, () => isLagging(ctx, id)),
    isLeftIdle: ({ inFlight }) => inFlight === 0 && buffers !== undefined,
    rules: NO_RULES,
    route,
  }
}

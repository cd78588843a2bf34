import type { NodeId } from '@askee/core'
import type { SeededIdGenerator } from '../state/entropy.ts'
import type { CoordinatorState, NodeRecord } from '../state/state.ts'

/** Any node is believed to have this many slots, or this multiple of the pool's median. */
const MIN_BELIEVED_SLOTS = 4
const MEDIAN_FACTOR = 2

/**
 * Returns a function that limits a node's claim of slots to what is usual among these nodes, plus one slot for each of its
 * verified results. The claim of a trusted or own node is not limited.
 */
export function limitClaimedSlots(nodes: readonly NodeRecord[]): (node: NodeRecord) => number {
  const median = new Uint8Array(nodes.map(({ slots }) => slots)).sort()[nodes.length >> 1] ?? 0
  const usual = Math.max(MIN_BELIEVED_SLOTS, MEDIAN_FACTOR * median)
  return ({ slots, isOwn, isTrusted, verified = 0 }) =>
    slots <= usual + verified || isOwn || isTrusted ? slots : usual + verified
}

/** How many replicas of a task may use slots that are not believed. So such slots are used, but form no quorum of their own. */
export function maxUnprovenReplicas({ config }: CoordinatorState): number {
  return Math.max(1, config.f)
}

/** Returns how many leases each node may hold in a round. Only a few random nodes get leases for slots that are not believed. */
export function planCapacities(
  state: CoordinatorState,
  available: readonly NodeRecord[],
  {
    buffers,
    slotsOf,
    entropy,
  }: {
    readonly buffers: ReadonlyMap<NodeId, number> | undefined
    readonly slotsOf: (node: NodeRecord) => number
    readonly entropy: SeededIdGenerator
  },
): (node: NodeRecord) => number {
  const claimed = ({ id, window }: NodeRecord): number => Math.max(window, buffers?.get(id) ?? 0)
  const unproven = available.filter((node) => slotsOf(node) < node.slots && node.inFlight < claimed(node))
  for (let exempt = 0; exempt < maxUnprovenReplicas(state) && unproven.length > 0; exempt++)
    unproven.splice(entropy.word() % unproven.length, 1)
  const limited = new Set(unproven)
  return (node) => (limited.has(node) ? Math.min(claimed(node), slotsOf(node)) : claimed(node))
}

import type { NodeId } from '@askee/core'
import type { NodeRecord } from './state.ts'

/** Any node is believed to have this many slots, or this multiple of the pool's median. */
const MIN_BELIEVED_SLOTS = 4
const MEDIAN_FACTOR = 2

/**
 * Returns a function that limits a node's claim of slots to what is usual among these nodes, plus one slot for each of its
 * verified results. A trusted node's claim is not limited.
 */
export function limitClaimedSlots(
  nodes: readonly NodeRecord[],
  trusted: ReadonlySet<NodeId> | undefined,
): (node: NodeRecord) => number {
  const median = Uint8Array.from(nodes, ({ slots }) => slots).sort()[nodes.length >> 1] ?? 0
  const usual = Math.max(MIN_BELIEVED_SLOTS, MEDIAN_FACTOR * median)
  return ({ id, slots, verified = 0 }) =>
    slots <= usual + verified || trusted?.has(id) ? slots : usual + verified
}

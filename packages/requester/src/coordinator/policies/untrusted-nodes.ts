import type { NodeId } from '@askee/core'
import type { PlacementRules } from '../placement/assignment.ts'
import type { LeaseRecord } from '../state/state.ts'

/**
 * An untrusted node gets no new task while it has this many undecided ones. Fabricating results is fast, so a cheating node
 * would otherwise vote on most tasks before the first is decided. Tasks that run long enough to report progress do not count.
 */
const MAX_UNTRUSTED_TASKS = 3

/** Returns the rules that limit the undecided tasks of each untrusted node during one round. */
export function limitUntrustedNodes(
  leases: Iterable<LeaseRecord>,
  isTrusted: (node: NodeId) => boolean,
): PlacementRules {
  const undecided = new Map<NodeId, number>()
  const onLeased = (node: NodeId): void => void undecided.set(node, (undecided.get(node) ?? 0) + 1)
  for (const { node, stage, progress } of leases) if (stage !== 'live' || !progress) onLeased(node)
  const mayStart = (node: NodeId): boolean =>
    isTrusted(node) || (undecided.get(node) ?? 0) < MAX_UNTRUSTED_TASKS
  return { suspects: new Set(), mayStart, voterCost: (node) => (mayStart(node) ? 1 : 2), onLeased }
}

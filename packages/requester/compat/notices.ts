import type { StepContext } from '../src/coordinator/state/context.ts'
import type { EventOf } from '../src/coordinator/state/events.ts'
import type { CoordinatorState, LeaseRecord, NodeRecord } from '../src/coordinator/state/state.ts'
import { updateNode } from '../src/coordinator/state/updates.ts'
import { probeQuarantinedNodes } from '../src/coordinator/verification/notices.ts'

export * from '../src/coordinator/verification/notices.ts'

/** @deprecated Use `markNodes`. */
export function applyNotices(ctx: StepContext, event: EventOf<'assign'>): void {
  const { notices, stopped } = event
  if (notices === undefined) return
  for (const id of ctx.state.present) {
    const node = ctx.state.nodes[id] as NodeRecord
    const isWatched = notices.watched.has(id) || undefined
    if (node.isWatched !== isWatched) updateNode(ctx, node, { isWatched })
    const isReadmitted = notices.readmitted.has(id) || undefined
    if (node.isReadmitted !== isReadmitted) updateNode(ctx, node, { isReadmitted })
    if (node.isStopped && !notices.onProbation.has(id) && !stopped?.has(id))
      updateNode(ctx, node, { isStopped: undefined })
  }
  probeQuarantinedNodes(ctx, event)
}

/** @deprecated Use `credibilityOf`. */
export function areAllReadmitted(
  nodes: CoordinatorState['nodes'],
  voters: readonly Pick<LeaseRecord, 'node'>[],
): boolean {
  return voters.length > 0 && voters.every(({ node }) => nodes[node]?.isReadmitted)
}

import type { NodeId } from '@askee/core'
import type { StepContext } from '../src/coordinator/state/context.ts'
import { updateNode } from '../src/coordinator/state/updates.ts'
import { markNodeSuspect } from '../src/coordinator/verification/review.ts'

export * from '../src/coordinator/verification/review.ts'

/** @deprecated Use `markNodes`. */
export function markNodeExcluded(ctx: StepContext, id: NodeId): void {
  const node = ctx.state.nodes[id]
  if (node === undefined || node.isStopped) return
  updateNode(ctx, node, { isStopped: true })
  markNodeSuspect(ctx, id)
}

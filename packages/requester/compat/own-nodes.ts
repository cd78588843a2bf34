import type { StepContext } from '../src/coordinator/state/context.ts'
import type { Voter } from '../src/coordinator/state/credibility.ts'
import type { EventOf } from '../src/coordinator/state/events.ts'
import type { CoordinatorState, NodeRecord } from '../src/coordinator/state/state.ts'
import { updateNode } from '../src/coordinator/state/updates.ts'

export * from '../src/coordinator/verification/own-nodes.ts'

/** @deprecated Use `quorumFor`. */
export function hasOwnVote({ nodes }: Pick<CoordinatorState, 'nodes'>, votes: readonly Voter[]): boolean {
  return votes.some(({ node, isResumed }) => !isResumed && isCredibleOwnNode(nodes[node]))
}

/** @deprecated Use `isOwnNode`. */
export function isCredibleOwnNode(node: NodeRecord | undefined): boolean {
  return node?.isOwn === true && !node.accused && !node.isDoubted
}

/** @deprecated Use `markNodes`. */
export function markOwnNodes(ctx: StepContext, { own, disowned }: EventOf<'assign'>): boolean {
  const { config, plan, nodes } = ctx.state
  if (own === undefined || !plan.trustsOwnNodes || config.f === 0 || config.engines === 'diverse')
    return false
  let hasDisowned = false
  for (const node of Object.values(nodes)) {
    const isOwn = own.has(node.id) || undefined
    if (node.isOwn === isOwn) continue
    updateNode(ctx, node, { isOwn })
    if (!isOwn && disowned?.has(node.id)) hasDisowned = true
  }
  return hasDisowned
}

import { settleLease } from '../leases/leases.ts'
import type { StepContext } from '../state/context.ts'
import type { LeaseRecord } from '../state/state.ts'
import { updateNode } from '../state/updates.ts'
import { isSameVote } from '../state/votes.ts'
import { accuseNode } from './decision.ts'
import { markNodeSuspect } from './review.ts'

/**
 * Compares a revealed probe with the referee's result. A right answer earns credit but no trust, because colluders can
 * recognize a task that many of them get.
 * @returns the node's other tasks, which the caller must evaluate
 */
export function judgeProbe(ctx: StepContext, probe: LeaseRecord): number[] {
  const { state } = ctx
  const node = state.nodes[probe.node]
  const reference = state.tasks[probe.task]?.reference
  if (node?.isStopped) updateNode(ctx, node, { lastProbe: probe.task })
  if (node === undefined || !reference) settleLease(ctx, probe, 'cancelled')
  else if (isSameVote(probe.vote, reference.vote)) {
    updateNode(ctx, node, { hasPassedProbe: true })
    if (node.isStopped) ctx.effects.push({ type: 'probe-passed', node: node.id })
    settleLease(ctx, probe, 'accepted')
  } else if (probe.isResumed) {
    // The node had this task before, and may have continued from a forged checkpoint.
    markNodeSuspect(ctx, node.id)
    settleLease(ctx, probe, 'cancelled')
  } else {
    ctx.effects.push({ type: 'judged', node: node.id, verdict: 'dissented' })
    settleLease(ctx, probe, 'rejected')
    accuseNode(ctx, probe, 'wrong-result', [])
  }
  return state.leases.ofNode(probe.node).map(({ task }) => task)
}

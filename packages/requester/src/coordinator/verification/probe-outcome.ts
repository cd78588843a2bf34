import { settleLease } from '../leases/leases.ts'
import type { StepContext } from '../state/context.ts'
import type { LeaseRecord } from '../state/state.ts'
import type { TaskRecord } from '../state/task.ts'
import { updateLease, updateNode, updateTaskPart } from '../state/updates.ts'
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
  const first = state.leases.ofNode(probe.node).find(({ repetition }) => repetition === probe.id)
  if (first !== undefined) judgeRepetition(ctx, first, probe)
  else if (node === undefined || !reference) settleLease(ctx, probe, 'cancelled')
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
  // A successful repetition does not affect the node's other tasks, of which thousands may wait for the referee.
  if (first?.isReproduced) return [probe.task]
  return state.leases.ofNode(probe.node).map(({ task }) => task)
}

/** A task is deterministic, so two different receipts of one node prove that one of them is wrong. */
function judgeRepetition(ctx: StepContext, first: LeaseRecord, second: LeaseRecord): void {
  if (isSameVote(first.vote, second.vote)) {
    updateLease(ctx, first, { isReproduced: true })
    settleLease(ctx, second, 'accepted')
    return
  }
  updateTaskPart(ctx, ctx.state.tasks[first.task] as TaskRecord, 'review', { hasFailedAudit: true })
  ctx.effects.push({ type: 'judged', node: second.node, verdict: 'dissented' })
  settleLease(ctx, second, 'rejected')
  accuseNode(ctx, second, 'wrong-result', first.receipt === null ? [] : [first.receipt])
}

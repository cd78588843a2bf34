/**
 * A lone own machine repeats the audits that find the referee busy (CMP-22). That exposes sporadic faults. It cannot expose a
 * machine that is always wrong in the same way, so the referee keeps a random sample, and only its runs count as audits.
 */

import type { Milliseconds } from '@askee/core'
import { isLate } from '../leases/lateness.ts'
import { issueLease } from '../leases/leases.ts'
import { isNodeAvailable } from '../leases/pool.ts'
import type { StepContext } from '../state/context.ts'
import { isOwnNode, isResultInDoubt } from '../state/credibility.ts'
import { SeededIdGenerator } from '../state/entropy.ts'
import { isWithReferee } from '../state/referee-budget.ts'
import type { LeaseRecord, NodeRecord } from '../state/state.ts'
import type { OpenTask } from '../state/task.ts'
import { updateLease } from '../state/updates.ts'
import { type Leases, longestTimeToCommit } from '../state/votes.ts'
import { isInRelaxedSample } from './own-nodes.ts'

/** Shorter tasks wait for the referee, which costs little time and gives a lower bound on wrong results. */
export const MIN_REPEATED: Milliseconds = 2000

/** Whether the task's only answer is drawn for an audit that its own node may do. */
export function mayRepeat({ state, now }: StepContext, task: OpenTask, revealed: Leases): boolean {
  const [vote, other] = revealed
  const node = vote && state.nodes[vote.node]
  if (vote === undefined || other !== undefined || node === undefined || !isOwnNode(node)) return false
  if (!task.review.isOwnDraw || task.review.audit !== 'volunteer' || isInRelaxedSample(state, task.index))
    return false
  // After a checkpoint of another node, two different answers would not show which machine is faulty.
  if (vote.repetition || vote.isSettled || vote.isResumed) return false
  if (state.isHeld || !isNodeAvailable(state, node, now) || node.inFlight >= node.queue) return false
  const isCompared =
    (node.comparisons ?? 0) > 0 ||
    state.leases.ofNode(node.id).some((lease) => isWithReferee(state, lease.task))
  return (
    isCompared && longestTimeToCommit(revealed) >= MIN_REPEATED && !isResultInDoubt(state, task, revealed)
  )
}

/** Has the vote's node compute the task again. The lease is a probe, so its answer is never a second vote. */
export function startRepetition(ctx: StepContext, task: OpenTask, vote: LeaseRecord): void {
  const { config, nodes } = ctx.state
  const id = new SeededIdGenerator(`${config.referee?.secret}/repetition/${vote.id}`).leaseId()
  issueLease(ctx, id, task, nodes[vote.node] as NodeRecord, { isAuditor: true, isProbe: true })
  updateLease(ctx, vote, { repetition: id })
}

/** Whether the vote's repetition is neither lost nor late. */
export function awaitsRepetition(ctx: StepContext, { repetition }: LeaseRecord): boolean {
  const lease = repetition && ctx.state.leases.get(repetition)
  return lease !== undefined && !isLate(ctx, lease)
}

/** Extra replicas for tasks whose nodes are slow (CMP-14). The slow replicas continue, and their nodes are not blamed. */

import type { StepContext } from './context.ts'
import { isLate } from './lateness.ts'
import { requireQuorum } from './provisional.ts'
import { requestReplicas } from './replicas.ts'
import { type OpenTask, QUORUM_REPLICATION } from './task.ts'
import { updateLease, updateTask } from './updates.ts'
import { countMissingReplicas, leasesByStage } from './votes.ts'

/**
 * Replaces a late replica if the task cannot be decided without one.
 * @param takeIdleSlot claims a free slot for the task, if there is one
 */
export function backUpLateReplicas(ctx: StepContext, task: OpenTask, takeIdleSlot: () => boolean): void {
  const { config, plan, referee } = ctx.state
  if (task.dispute.kind === 'running' || referee.running?.task === task.index) return
  const { live, committed, asked, revealed } = leasesByStage(ctx.state, task)
  const running = live.filter(({ isReplaced }) => !isReplaced)
  const late = running.filter((lease) => isLate(ctx, lease))
  const quorum = task.replication.kind === 'single' ? 1 : Math.min(plan.replicas, config.f + 1)
  const unanswered = quorum - committed.length - asked.length - revealed.length
  if (late[0] === undefined || running.length - late.length >= Math.max(1, unanswered)) return
  // With enough answers, the task only has to stop waiting for its last replica.
  if (unanswered <= 0 && !task.needsAuditor && task.replication.kind === 'released')
    updateTask(ctx, task, { replication: QUORUM_REPLICATION })
  else if (countMissingReplicas(ctx.state, task) <= 0 && takeIdleSlot()) {
    updateLease(ctx, late[0], { isReplaced: true })
    if (task.replication.kind === 'single' || task.replication.kind === 'held') requireQuorum(ctx, task)
    requestReplicas(ctx, task, 0)
  }
}

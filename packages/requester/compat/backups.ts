import { isLate } from '../src/coordinator/leases/lateness.ts'
import { requestReplicas } from '../src/coordinator/leases/replicas.ts'
import type { StepContext } from '../src/coordinator/state/context.ts'
import { isWithReferee } from '../src/coordinator/state/referee-budget.ts'
import type { OpenTask } from '../src/coordinator/state/task.ts'
import { QUORUM_REPLICATION } from '../src/coordinator/state/task.ts'
import { updateLease, updateTask } from '../src/coordinator/state/updates.ts'
import { countMissingReplicas, leasesByStage } from '../src/coordinator/state/votes.ts'
import { requireQuorum } from '../src/coordinator/verification/provisional.ts'

export * from '../src/coordinator/placement/backups.ts'

/** @deprecated Use `backUpSlowReplica`. */
export function backUpLateReplicas(ctx: StepContext, task: OpenTask, takeIdleSlot: () => boolean): void {
  const { config, plan } = ctx.state
  if (task.dispute.kind === 'running' || isWithReferee(ctx.state, task.index)) return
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

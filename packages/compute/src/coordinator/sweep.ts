import type { Context } from './context.ts'
import { evaluateTask, markUndecidable } from './decision.ts'
import { describeFailure, failureOf, hasFailed } from './failures.ts'
import { loseLease } from './leases.ts'
import { isExpired, renewCampaign } from './progress.ts'
import { trackStuckTask, trackUnassignedTasks } from './shortage.ts'
import { expireCampaign } from './termination.ts'

/** Applies time-based transitions: the deadline, reveal timeouts, stragglers and tasks without an eligible node. */
export function sweep(ctx: Context): void {
  const { state } = ctx
  if (state.advancedAt === undefined) renewCampaign(ctx)
  if (state.phase === 'running' && isExpired(ctx)) {
    expireCampaign(ctx)
    return
  }
  loseWithheld(ctx)
  stopAwaiting(ctx)
  for (const key of Object.keys(state.active)) {
    const index = Number(key)
    evaluateTask(ctx, index)
    const task = state.tasks[index]
    if (task?.outcome !== null || task.single !== undefined) continue
    trackStuckTask(ctx, index, task)
    const failure = hasFailed(ctx, task) ? failureOf(task) : undefined
    if (failure !== undefined) markUndecidable(ctx, index, describeFailure(failure))
  }
  trackUnassignedTasks(ctx)
}

/** Absent replicas that did not return in time are replaced. They still count if they return before the decision. */
function stopAwaiting({ state, now, changes }: Context): void {
  for (const lease of state.leases.values()) {
    if (lease.awaitedUntil === undefined || now < lease.awaitedUntil) continue
    delete lease.awaitedUntil
    changes.add(`lease/${lease.id}`)
  }
}

function loseWithheld(ctx: Context): void {
  const { state, now } = ctx
  for (const lease of [...state.leases.values()]) {
    if (lease.stage !== 'asked' || now - lease.askedAt < state.config.policy.revealTimeout) continue
    loseLease(ctx, lease, 'withheld')
    evaluateTask(ctx, lease.task)
  }
}

import { handleLostLease } from './leases/leases.ts'
import { cancelSurplusReplicas, isCampaignExpired, restartStallTimeout } from './leases/progress.ts'
import { trackStuckTask, trackUnassignedTasks } from './leases/shortage.ts'
import { recallLease } from './leases/waiting-leases.ts'
import { endBackupRace } from './placement/backups.ts'
import type { StepContext } from './state/context.ts'
import type { EventOf } from './state/events.ts'
import type { OpenTask } from './state/task.ts'
import { REPORT_TIME } from './state/timing.ts'
import { updateLease } from './state/updates.ts'
import { expireCampaign } from './termination.ts'
import { evaluateTask } from './verification/decision.ts'
import { reviewFailures } from './verification/failure-verdict.ts'

/** Handles everything that depends on time: the deadline, overdue reveals, slow replicas and tasks without an eligible node. */
export function applyTimeouts(ctx: StepContext, event: EventOf<'sweep'>): void {
  const { state } = ctx
  if (state.advancedAt === undefined) restartStallTimeout(ctx)
  if (state.phase === 'running' && isCampaignExpired(ctx)) {
    expireCampaign(ctx)
    return
  }
  loseWithheld(ctx, event)
  reviewLeases(ctx)
  for (const key of Object.keys(state.active)) {
    const index = Number(key)
    const before = state.tasks[index]
    if (before?.status === 'open' && isOnlyBuffered(ctx, before)) continue
    evaluateTask(ctx, index)
    const task = state.tasks[index]
    if (task?.status !== 'open' || task.replication.kind === 'single') continue
    if (task.replicas > task.wanted) endBackupRace(ctx, task)
    trackStuckTask(ctx, task)
    reviewFailures(ctx, task)
  }
  trackUnassignedTasks(ctx)
}

/** Whether all of the task's replicas wait for a slot. No timeout applies then, and most tasks of a long campaign do. */
function isOnlyBuffered({ state }: StepContext, { leases, attempts }: OpenTask): boolean {
  return (
    attempts.failures === null &&
    leases.length > 0 &&
    leases.every((id) => {
      const { isWaiting, away, awaitedUntil, progress, recalledAt } = state.leases.get(id) ?? {}
      return isWaiting && (!away || awaitedUntil) && !progress && !recalledAt
    })
  )
}

/** Ends the wait for away leases that did not return in time, and cancels the replacements of those that did. */
function reviewLeases(ctx: StepContext): void {
  const { state, now } = ctx
  for (const lease of state.leases.values()) {
    if (state.isHeld) recallLease(ctx, lease)
    if (lease.awaitedUntil !== undefined && now >= lease.awaitedUntil)
      updateLease(ctx, lease, { awaitedUntil: undefined })
    if (lease.returnedAt === undefined || now - lease.returnedAt < REPORT_TIME) continue
    updateLease(ctx, lease, { returnedAt: undefined })
    const task = state.tasks[lease.task]
    if (task?.status === 'open') cancelSurplusReplicas(ctx, task, lease)
  }
}

function loseWithheld(ctx: StepContext, { reconnecting }: EventOf<'sweep'>): void {
  const { state, now } = ctx
  for (const lease of state.leases.values()) {
    if (lease.stage !== 'asked' || now - lease.askedAt < state.config.policy.revealTimeout) continue
    if (reconnecting?.has(lease.node)) continue
    handleLostLease(ctx, lease, 'withheld')
    evaluateTask(ctx, lease.task)
  }
}

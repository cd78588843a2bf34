import type { StepContext } from './context.ts'
import { evaluateTask, markUndecidable } from './decision.ts'
import type { EventOf } from './events.ts'
import { describeFailure, shouldGiveUpTask, summarizeTaskFailure } from './failures.ts'
import { handleLostLease } from './leases.ts'
import { someNodeCanTake } from './pool.ts'
import { isCampaignExpired, restartStallTimeout } from './progress.ts'
import { requireQuorum } from './provisional.ts'
import { trackStuckTask, trackUnassignedTasks } from './shortage.ts'
import { expireCampaign } from './termination.ts'
import { updateLease, updateTask } from './updates.ts'
import { countMissingReplicas, leasesByStage } from './votes.ts'

/** A replica counts as slow once its lease is older than this multiple of the task's time limit. */
const SLOW_FACTOR = 4

/** Handles everything that depends on time: the deadline, overdue reveals, slow replicas and tasks without an eligible node. */
export function applyTimeouts(ctx: StepContext, event: EventOf<'sweep'>): void {
  const { state } = ctx
  if (state.advancedAt === undefined) restartStallTimeout(ctx)
  if (state.phase === 'running' && isCampaignExpired(ctx)) {
    expireCampaign(ctx)
    return
  }
  loseWithheld(ctx, event)
  stopAwaiting(ctx)
  for (const key of Object.keys(state.active)) {
    const index = Number(key)
    backUpSlowReplicas(ctx, index)
    evaluateTask(ctx, index)
    const task = state.tasks[index]
    if (task?.status !== 'open' || task.replication.kind === 'single') continue
    trackStuckTask(ctx, task)
    const failure = shouldGiveUpTask(ctx, task) ? summarizeTaskFailure(task) : undefined
    if (failure !== undefined) markUndecidable(ctx, task, describeFailure(failure))
  }
  trackUnassignedTasks(ctx)
}

/**
 * If all running replicas of a task are slow, assigns an extra replica to an idle node. Otherwise one node could hold a task
 * for months by renewing its lease with false progress reports. The slow replicas continue, and their nodes are not blamed.
 */
function backUpSlowReplicas(ctx: StepContext, index: number): void {
  const { state, now } = ctx
  const { f, policy, wallTime } = state.config
  const task = state.tasks[index]
  // One replica more would make the task undecidable.
  if (task?.status !== 'open' || task.wanted >= policy.voteFactor * (2 * f + 1)) return
  const { live } = leasesByStage(state, task)
  const areSlow = live.every(({ issued, progress }) => progress && now - issued > SLOW_FACTOR * wallTime)
  if (live.length === 0 || !areSlow || countMissingReplicas(state, task) > 0) return
  if (!someNodeCanTake(ctx, task, ({ inFlight, slots }) => inFlight < slots)) return
  updateTask(ctx, task, { wanted: task.wanted + 1 })
  if (task.replication.kind === 'single') requireQuorum(ctx, task)
}

/** Ends the wait for away leases that did not return in time, so that their tasks get replacement replicas. */
function stopAwaiting(ctx: StepContext): void {
  for (const lease of ctx.state.leases.values()) {
    if (lease.awaitedUntil === undefined || ctx.now < lease.awaitedUntil) continue
    updateLease(ctx, lease, { awaitedUntil: undefined })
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

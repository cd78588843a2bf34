import type { Milliseconds } from '@askee/core'
import type { StepContext } from '../state/context.ts'
import type { EventOf } from '../state/events.ts'
import type { CoordinatorState, LeaseRecord } from '../state/state.ts'
import type { OpenTask, TaskRecord } from '../state/task.ts'
import { updateCampaign, updateLease, updateTaskPart } from '../state/updates.ts'
import { countMissingReplicas, leasesByStage } from '../state/votes.ts'
import { enableBuffer } from './buffers.ts'
import { isFarOverTimeLimit } from './failures.ts'
import { findLeaseHeldBy, settleLease } from './leases.ts'
import { markStarted } from './waiting-leases.ts'

/** Maximum ratio of a task's wall-clock time to its CPU time. The lowest CPU limit that a consent can set is 1 %. */
const MAX_THROTTLING = 100
/** When an unreachable node returns, the replica that replaced it is cancelled only if it has used at most this much CPU time. */
const MAX_DISCARDED_TIME: Milliseconds = 600_000
/** It is never cancelled once the task has lost this many leases. A node could otherwise leave and return for ever. */
const MAX_DISCARDED_LEASES = 8

/** Records a replica's progress. Unless it is far over its time limit, extends its lease and the campaign's stall timeout. */
export function recordProgress(ctx: StepContext, event: EventOf<'advanced'>): void {
  const lease = findLeaseHeldBy(ctx, event.lease, event.node)
  if (lease?.stage !== 'live') return
  const { cpuTime, fuel } = event
  const { wallTime } = ctx.state.config
  // The first report may include the time of the checkpoint that the replica resumed from.
  const mayHaveResumed = ctx.state.tasks[lease.task]?.checkpoints.agreed
  const inherited = mayHaveResumed ? Math.max(0, cpuTime - (ctx.now - lease.issued)) : 0
  const before = lease.progress?.cpuTime ?? inherited
  const gained = Math.min(wallTime, Math.max(0, cpuTime - before))
  const spent = (lease.progress?.spent ?? 0) + gained
  updateLease(ctx, lease, {
    progress: { cpuTime, fuel, spent, since: lease.progress?.since ?? ctx.now, at: ctx.now },
  })
  markStarted(ctx, lease, cpuTime)
  const node = ctx.state.nodes[lease.node]
  if (node !== undefined) enableBuffer(ctx, node, cpuTime)
  if (gained === 0 || isFarOverTimeLimit(ctx.state, lease)) return
  ctx.effects.push({ type: 'renew', lease: lease.id, by: gained * MAX_THROTTLING })
  restartStallTimeout(ctx)
}

/** Restarts the stall timeout, if the campaign has one. The campaign expires if no task makes progress within that timeout. */
export function restartStallTimeout(ctx: StepContext): void {
  if (ctx.state.config.stallTimeout === undefined) return
  updateCampaign(ctx, { advancedAt: ctx.now })
}

export function isCampaignExpired({ state: { config, advancedAt, isHeld }, now }: StepContext): boolean {
  if (now >= config.deadline) return true
  return !isHeld && config.stallTimeout !== undefined && now >= (advancedAt ?? now) + config.stallTimeout
}

export function recordCheckpoint(ctx: StepContext, event: EventOf<'checkpoint-stored'>): void {
  const task = ctx.state.tasks[event.task]
  if (task?.status === 'open') updateTaskPart(ctx, task, 'checkpoints', { agreed: event.checkpoint })
}

/**
 * Cancels the least advanced replicas of a task that has too many because an unreachable node has returned. That node
 * could lie about its progress, so another node's replica is cancelled only if that replica has used little CPU time.
 */
export function cancelSurplusReplicas(ctx: StepContext, task: OpenTask, returned: LeaseRecord): void {
  const { state } = ctx
  const { live, away } = leasesByStage(state, task)
  const surplus = -countMissingReplicas(state, task) - away.filter(({ awaitedUntil }) => awaitedUntil).length
  if (surplus <= 0 || live.every(({ progress, isWaiting }) => progress === undefined && !isWaiting)) return
  const mayDiscard = task.replicas - task.leases.length < MAX_DISCARDED_LEASES
  const slowestFirst = live
    .filter(({ isReplaced, isDrawn, id }) => !isReplaced && (!isDrawn || id === returned.id))
    .sort(
      (a, b) =>
        Number(fuelOf(a) - fuelOf(b)) || Number(!a.isWaiting) - Number(!b.isWaiting) || b.issued - a.issued,
    )
  for (const lease of slowestFirst.slice(0, surplus)) {
    if (lease === returned || (mayDiscard && (lease.progress?.spent ?? 0) <= MAX_DISCARDED_TIME))
      settleLease(ctx, lease, 'cancelled')
  }
}

/** Returns the progress of a task's most advanced replica or checkpoint; undefined before the first report. */
export function furthestReplicaProgress(
  state: CoordinatorState,
  task: TaskRecord,
): { cpuTime: Milliseconds; fuel: string; running: number } | undefined {
  if (task.status !== 'open') return undefined
  const reports = [...task.leases.map((id) => state.leases.get(id)?.progress), task.checkpoints.agreed]
  const [best] = reports.flatMap((report) => report ?? []).sort((a, b) => b.cpuTime - a.cpuTime)
  const running = leasesByStage(state, task).live.filter(({ isWaiting }) => !isWaiting).length
  return best && { cpuTime: best.cpuTime, fuel: best.fuel, running }
}

export function fuelOf({ progress }: LeaseRecord): bigint {
  return BigInt(progress?.fuel ?? 0)
}

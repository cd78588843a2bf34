import type { Milliseconds, Timestamp } from '@askee/core'
import type { StepContext } from '../state/context.ts'
import type { LeaseRecord } from '../state/state.ts'
import type { OpenTask } from '../state/task.ts'
import { RECONNECT_TIME, TRANSFER_GRACE } from '../state/timing.ts'
import { updateCampaign, updateLease, updateNode, updateTask, updateTaskPart } from '../state/updates.ts'

/** Keeps the time in which the requester slept or was shut down from counting against the campaign, its tasks or its nodes. */
export function discountOutage(ctx: StepContext, span: Milliseconds): void {
  const { state, now } = ctx
  if (state.phase !== 'running') return
  const wait = Math.min(RECONNECT_TIME.max, Math.max(RECONNECT_TIME.min, span))
  updateCampaign(ctx, { reconnectUntil: Math.max(state.reconnectUntil ?? 0, now + wait) })
  if (state.advancedAt !== undefined)
    updateCampaign(ctx, { advancedAt: Math.min(now, state.advancedAt + span) })
  for (const lease of state.leases.values()) {
    if (lease.awaitedUntil !== undefined) updateLease(ctx, lease, { awaitedUntil: lease.awaitedUntil + span })
  }
  for (const index in state.active) {
    const task = state.tasks[Number(index)] as OpenTask
    if (task.stuckSince !== null) updateTask(ctx, task, { stuckSince: now })
  }
}

/** Moves times back with the clock, but not into the past. Otherwise all waits would last until the clock has caught up. */
export function moveFutureTimesBack(ctx: StepContext, span: Milliseconds): void {
  const { state, now } = ctx
  const moved = <Key extends string>(record: { readonly [K in Key]?: Timestamp | null }, ...keys: Key[]) =>
    Object.fromEntries(
      keys
        .filter((key) => (record[key] ?? 0) > now)
        .map((key) => [key, Math.max(now, (record[key] ?? 0) - span)]),
    )
  updateCampaign(ctx, moved(state, 'poolChangedAt', 'stuckSince', 'advancedAt', 'reconnectUntil'))
  for (const node of Object.values(state.nodes)) updateNode(ctx, node, moved(node, 'backoffUntil'))
  for (const lease of state.leases.values()) {
    const times = [
      'issued',
      'startedAt',
      'committedAt',
      'askedAt',
      'recalledAt',
      'returnedAt',
      'replaceableAt',
      'awaitedUntil',
    ] as const
    updateLease(ctx, lease, moved(lease, ...times))
  }
  for (const index in state.active) {
    const task = state.tasks[Number(index)] as OpenTask
    const tried = Object.entries(task.attempts.tried).map(([id, one]) => [
      id,
      { ...one, ...moved(one, 'until') },
    ])
    updateTask(ctx, task, moved(task, 'stuckSince', 'stragglersUntil'))
    updateTaskPart(ctx, task, 'attempts', {
      ...moved(task.attempts, 'pausedUntil'),
      tried: Object.fromEntries(tried),
    })
  }
}

/**
 * Whether nodes may still be about to report what they computed during the requester's outage.
 * @param lease limits the question to one replica, which is up to date if it has just reported its progress
 */
export function isReconnecting({ state, now }: StepContext, lease?: LeaseRecord): boolean {
  const reportedAt = lease?.progress?.at ?? Number.NEGATIVE_INFINITY
  return now < (state.reconnectUntil ?? 0) && now - reportedAt >= RECONNECT_TIME.min
}

/** Whether the lease's node has lately been transferring the campaign's data. */
export function wasTransferring({ state, now }: StepContext, { node }: LeaseRecord): boolean {
  return now - (state.nodes[node]?.transferredAt ?? Number.NEGATIVE_INFINITY) < TRANSFER_GRACE
}

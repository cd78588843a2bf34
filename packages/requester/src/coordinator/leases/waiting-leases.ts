import type { LeaseId, Milliseconds, NodeId } from '@askee/core'
import type { StepContext } from '../state/context.ts'
import type { EventOf } from '../state/events.ts'
import type { CoordinatorState, LeaseRecord } from '../state/state.ts'
import { RECALL_TIMEOUT } from '../state/timing.ts'
import { updateLease, updateNode } from '../state/updates.ts'
import { findLeaseHeldBy } from './leases.ts'

/** Returns the event for a heartbeat's lists of leases, or undefined if the coordinator knows their state already. */
export function findQueueChange(
  { leases, nodes }: CoordinatorState,
  node: NodeId,
  { isPaused, ...listed }: { started: readonly LeaseId[]; waiting: readonly LeaseId[]; isPaused: boolean },
): Omit<EventOf<'queue-changed'>, 'now'> | undefined {
  const started = listed.started.filter((id) => leases.get(id)?.isWaiting)
  const waiting = listed.waiting.filter((id) => leases.has(id) && !leases.get(id)?.isWaiting)
  const isKnown = started.length + waiting.length === 0 && !isPaused && !nodes[node]?.paused
  return isKnown ? undefined : { type: 'queue-changed', node, started, waiting, isPaused }
}

/** Records which of a node's leases wait for a slot, and whether the node is paused. */
export function recordQueue(ctx: StepContext, event: EventOf<'queue-changed'>): void {
  const node = ctx.state.nodes[event.node]
  if (node === undefined) return
  if (event.isPaused !== (node.paused ?? false))
    updateNode(ctx, node, { present: !event.isPaused, paused: event.isPaused || undefined })
  for (const id of event.started) {
    const lease = findLeaseHeldBy(ctx, id, node.id)
    if (lease?.stage === 'live') markStarted(ctx, lease, 0)
  }
  for (const id of event.waiting) {
    const lease = findLeaseHeldBy(ctx, id, node.id)
    if (lease?.stage === 'live') updateLease(ctx, lease, { isWaiting: true })
  }
}

/**
 * Records that a waiting lease has a slot. Only its first start counts, so that a node cannot make a lease look younger.
 * @param elapsed how long the task is known to have run
 */
export function markStarted(ctx: StepContext, lease: LeaseRecord, elapsed: Milliseconds): void {
  if (!lease.isWaiting) return
  const startedAt = lease.startedAt ?? Math.max(lease.issued, ctx.now - elapsed)
  updateLease(ctx, lease, { isWaiting: undefined, recalledAt: undefined, startedAt })
}

/** Whether the lease has not started, and its node has not ignored a recall. */
export function isRecallable(ctx: StepContext, lease: LeaseRecord): boolean {
  return lease.isWaiting === true && lease.progress === undefined && !isRecallIgnored(ctx, lease)
}

export function isRecallIgnored({ now }: StepContext, { isWaiting, recalledAt = now }: LeaseRecord): boolean {
  return isWaiting === true && now - recalledAt >= RECALL_TIMEOUT
}

/** Asks the node to hand back a waiting lease. The node decides, so a task that has started meanwhile is never lost. */
export function recallLease(ctx: StepContext, lease: LeaseRecord): void {
  if (lease.away || lease.recalledAt !== undefined || !isRecallable(ctx, lease)) return
  updateLease(ctx, lease, { recalledAt: ctx.now })
  ctx.effects.push({ type: 'recall', node: lease.node, lease: lease.id })
}

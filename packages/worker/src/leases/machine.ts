import { taskIdOf } from '@askee/compute-protocol/task-id'
import type { Fuel, LeaseId, Timestamp } from '@askee/core'
import { pruneShares } from '../execution/fair-share.ts'
import {
  chargeSlotTime,
  enforceMemoryLimit,
  freeOrReserveSlot,
  requeue,
  schedule,
  shouldYield,
} from '../execution/scheduler.ts'
import {
  addLease,
  LEASE_OVERHEAD_BYTES,
  releaseUncommittedCapacity,
  removeLease,
  updateLeaseSize,
} from '../limits/capacity.ts'
import { isRetained, selectLeasesToEnd, WORKER_PAUSED_CODE } from '../protocol/admitted.ts'
import { acceptAssignment } from './assignment.ts'
import type { WorkerEffect, WorkerEvent } from './events.ts'
import { isActive, isCommitted, isQueued, isWaitingInBuffer, move, type WorkerLease } from './lease.ts'
import type { WorkerState } from './state.ts'

export interface WorkerStep {
  readonly state: WorkerState
  readonly effects: readonly WorkerEffect[]
}

/** Receipt documents to remember per lease. Each reveal produces a new one, and the settlement may refer to any of them. */
const KEPT_RECEIPTS = 8
/** Error codes that do not count as a failed task: a hand-back, and outages of the requester. */
const EXCUSED_CODES: ReadonlySet<string> = new Set(['compute/queued', 'mesh/unreachable', 'mesh/timeout'])

type Of<Type extends WorkerEvent['type']> = WorkerEvent & { type: Type }

type Handler<Type extends WorkerEvent['type']> = (
  state: WorkerState,
  event: Of<Type>,
  effects: WorkerEffect[],
) => void

/** Applies one event to the worker's state, in place and deterministically. Only a lease's requester can affect it. */
export function transitionWorker(state: WorkerState, event: WorkerEvent): WorkerStep {
  const effects: WorkerEffect[] = []
  const handle = HANDLERS[event.type] as Handler<WorkerEvent['type']>
  chargeSlotTime(state, event.now)
  handle(state, event, effects)
  schedule(state, event.now, effects)
  return { state, effects }
}

const HANDLERS: { readonly [Type in WorkerEvent['type']]: Handler<Type> } = {
  announced,
  assigned: acceptAssignment,
  restored,
  computed,
  failed,
  contact,
  'reveal-asked': revealAsked,
  settled,
  sweep,
  ready(state, { lease: id, now }) {
    const lease = state.leases.get(id)
    if (lease?.stage === 'fetching') move(lease, { stage: 'ready' }, now)
  },
  'replay-ready'(state, { lease: id }) {
    const lease = state.leases.get(id)
    if (lease !== undefined && isCommitted(lease)) state.replay = lease
  },
  started(state, { lease: id, now }) {
    const lease = state.leases.get(id)
    // A simulated task needs no data, and skips the stages between.
    if (lease?.stage === 'starting' || lease?.stage === 'fetching')
      move(lease, { stage: 'running', startOrder: lease.startOrder ?? ++state.begun }, now)
  },
  finished(state, { lease: id, now }) {
    const lease = state.leases.get(id)
    if (lease !== undefined) finish(state, lease, now)
  },
  released({ slots }, { lease }) {
    if (slots.get(lease)?.use !== 'reserved') slots.delete(lease)
  },
  measured(state, { lease: id, bytes, now }, effects) {
    for (const lease of leasesOf(state, [id])) lease.peakBytes = Math.max(lease.peakBytes, bytes)
    enforceMemoryLimit(state, now, effects)
  },
  limited(state, { limits, now }, effects) {
    state.limits = limits
    enforceMemoryLimit(state, now, effects)
  },
  checkpointed(state, { lease: id, now }, effects) {
    const lease = state.leases.get(id)
    if (lease?.stage === 'running' && shouldYield(state, lease, now)) requeue(lease, now, effects)
  },
  preempted(state, { leases, now }, effects) {
    for (const lease of leasesOf(state, leases)) requeue(lease, now, effects)
  },
  admitted(state, { work, now }, effects) {
    state.allowedWork = work
    enforceAllowedWork(state, now, effects)
    enforceMemoryLimit(state, now, effects)
  },
  stopping(state, { now }, effects) {
    state.allowedWork = 'nothing'
    for (const lease of state.live.values()) requeue(lease, now, effects)
  },
  recalled(state, { from, leases, now }, effects) {
    for (const lease of leasesOf(state, leases)) {
      if (lease.requester === from && lease.startOrder === null && isUnfinished(lease))
        fail(state, lease, 'compute/queued', now, effects)
    }
  },
  prioritized(state, { from, priorities }) {
    for (const { campaign, priority } of priorities) {
      const share = state.shares.get(from)?.campaigns.get(campaign)
      if (share !== undefined) share.priority = priority
    }
  },
  'consent-ended'(state, { leases, code, now }, effects) {
    for (const lease of leasesOf(state, leases)) fail(state, lease, code, now, effects)
  },
  shown(state, { leases, document }) {
    for (const lease of leasesOf(state, leases))
      if (isCommitted(lease)) lease.receipts = [...lease.receipts, document].slice(-KEPT_RECEIPTS)
  },
  dropped(state, { from, leases }, effects) {
    for (const lease of leasesOf(state, leases))
      if (lease.requester === from) drop(state, lease, 'dropped', effects)
  },
  slept(state, { span, now }) {
    for (const lease of state.live.values()) {
      if (span >= 0) lease.expires += span
      else {
        // The lease may have arrived after the clock was set back, so subtracting the span could end it at once.
        lease.expires = Math.min(lease.expires, now + lease.duration)
        lease.acceptedAt += span
        lease.since = Math.min(lease.since, now)
      }
    }
  },
  buffered(state, { leases }) {
    for (const lease of leasesOf(state, leases)) lease.isBuffered = true
  },
}

/** Looks up each lease only when it is reached, so that a lease that was removed meanwhile is skipped. */
function* leasesOf({ leases }: WorkerState, ids: readonly LeaseId[]): Generator<WorkerLease> {
  for (const id of ids) {
    const lease = leases.get(id)
    if (lease !== undefined) yield lease
  }
}

/** Makes an offer if a consent covers the campaign and the queue has space (the first check of CON-1). */
function announced(state: WorkerState, event: Of<'announced'>, effects: WorkerEffect[]): void {
  if (event.consent === null || event.capable === 'incapable' || event.now >= event.deadline) return
  if (state.total.live >= state.config.queue) return
  effects.push({ type: 'offer', campaign: event.campaign, requester: event.requester })
}

/** Queues the unfinished leases again, and repeats the commitments of the others. */
function restored(state: WorkerState, { leases, now }: Of<'restored'>, effects: WorkerEffect[]): void {
  for (const before of leases) {
    if (state.leases.has(before.id)) continue
    const lease = { ...before }
    if (!isCommitted(lease) && state.live.has(taskIdOf(lease.campaign, lease.task))) {
      effects.push({ type: 'forget', lease: lease.id, reason: 'compute/duplicate' })
      continue
    }
    const stage = isCommitted(lease)
      ? ({ ...lease, stage: 'committed' } as const)
      : ({ stage: 'queued' } as const)
    move(lease, stage, now)
    addLease(state, lease)
    state.unreachable.add(lease.requester)
    if (isCommitted(lease)) commit(lease, effects)
    else lease.expires = Math.min(lease.deadline, now + lease.duration)
  }
}

function contact(state: WorkerState, { requester, isReachable, now }: Of<'contact'>): void {
  if (!isReachable) {
    if (state.usage.has(requester)) state.unreachable.add(requester)
  } else if (state.unreachable.delete(requester)) {
    for (const lease of state.live.values())
      if (lease.requester === requester && lease.stage === 'blocked') move(lease, { stage: 'queued' }, now)
  }
}

/** Stops the work that the governor does not allow. Retained leases return to the queue, and the others are handed back. */
function enforceAllowedWork(state: WorkerState, now: number, effects: WorkerEffect[]): void {
  if (state.allowedWork === 'all') return
  for (const lease of leasesOf(state, selectLeasesToEnd(state.allowedWork, state.live.values()))) {
    if (isRetained(state, lease, now)) requeue(lease, now, effects)
    else fail(state, lease, WORKER_PAUSED_CODE, now, effects)
  }
}

function isUnfinished(lease: WorkerLease): boolean {
  return isQueued(lease) || isActive(lease)
}

/** Records that a task has its result. The lease is queued if the task finished while it was being suspended. */
function finish(state: WorkerState, lease: WorkerLease, now: number): void {
  if (!isUnfinished(lease)) return
  move(lease, { stage: 'finished' }, now)
  if (lease.peakBytes > 0) state.campaignPeaks.set(lease.campaign, lease.peakBytes)
  freeOrReserveSlot(state, lease, now)
}

function computed(state: WorkerState, event: Of<'computed'>, effects: WorkerEffect[]): void {
  const lease = state.leases.get(event.lease)
  if (lease === undefined || isCommitted(lease)) return
  finish(state, lease, event.now)
  releaseUncommittedCapacity(state, lease)
  updateLeaseSize(state, lease, LEASE_OVERHEAD_BYTES + event.outputBytes)
  move(lease, { stage: 'committed', fuel: event.fuel, receipts: [] }, event.now)
  state.completed++
  commit(lease, effects)
}

function commit(lease: WorkerLease, effects: WorkerEffect[]): void {
  // The requester may be offline, so the result is kept until the campaign ends.
  lease.expires = lease.deadline
  const { id, campaign, requester, consent, expires: until } = lease
  effects.push({ type: 'commit', lease: id, campaign, requester, consent, until })
}

function failed(state: WorkerState, event: Of<'failed'>, effects: WorkerEffect[]): void {
  const lease = state.leases.get(event.lease)
  if (lease === undefined || isCommitted(lease)) return
  if (isActive(lease) && event.code.startsWith('mesh/') && state.unreachable.has(lease.requester)) {
    requeue(lease, event.now, effects)
    move(lease, { stage: 'blocked' }, event.now)
  } else fail(state, lease, event.code, event.now, effects)
}

function fail(
  state: WorkerState,
  lease: WorkerLease,
  code: string,
  now: Timestamp,
  effects: WorkerEffect[],
): void {
  // A refusal by the owner or a long wait in the queue does not count as a task failure.
  const isExcused =
    code.startsWith('consent/') ||
    EXCUSED_CODES.has(code) ||
    (code === 'compute/expired' && lease.stage !== 'running')
  if (!isExcused) state.failed++
  removeLease(state, lease)
  const { id, campaign, requester, consent, expires } = lease
  // The report may be delivered shortly after the lease has expired. Just after a sleep, that time has not been moved yet.
  const until = Math.max(expires, now) + state.config.leaseSlack
  effects.push({ type: 'report', lease: id, campaign, requester, consent, code, until })
  effects.push({ type: 'forget', lease: id, reason: code })
}

/** Reveals a result only to the requester of its lease. */
function revealAsked(state: WorkerState, event: Of<'reveal-asked'>, effects: WorkerEffect[]): void {
  const leases: LeaseId[] = []
  const unknown: LeaseId[] = []
  for (const id of event.leases) {
    const lease = state.leases.get(id)
    const own = lease?.requester === event.from && lease.campaign === event.campaign
    if (lease !== undefined && own && isCommitted(lease)) {
      move(lease, { ...lease, stage: 'revealed' }, lease.since)
      leases.push(id)
    } else unknown.push(id)
  }
  effects.push({ type: 'reveal', leases, unknown })
}

function drop(state: WorkerState, lease: WorkerLease, reason: string, effects: WorkerEffect[]): void {
  removeLease(state, lease)
  effects.push({ type: 'forget', lease: lease.id, reason })
}

function settled(state: WorkerState, event: Of<'settled'>, effects: WorkerEffect[]): void {
  let sum = 0n
  for (const settlement of event.settlements) {
    const lease = state.leases.get(settlement.lease)
    if (lease?.requester !== event.from || lease.campaign !== event.campaign) continue
    sum += creditFor(lease, settlement)
    drop(state, lease, settlement.outcome, effects)
  }
  if (sum === 0n) return
  state.credit.set(event.from, ((state.credit.get(event.from) ?? 0n) + sum) as Fuel)
  effects.push({ type: 'credited', requester: event.from, credit: sum as Fuel })
}

/**
 * Returns the credit to accept from a settlement (CMP-6). That is 0 if the settlement names none of the lease's receipts, or
 * grants more credit than the fuel that the task used.
 */
function creditFor(
  lease: WorkerLease,
  { outcome, credit, receipt }: Of<'settled'>['settlements'][number],
): bigint {
  if (outcome !== 'accepted' || !isCommitted(lease) || receipt === null) return 0n
  return lease.receipts.includes(receipt) && credit <= lease.fuel ? credit : 0n
}

function sweep(state: WorkerState, event: Of<'sweep'>, effects: WorkerEffect[]): void {
  pruneShares(state, event.now)
  for (const requester of state.unreachable)
    if (!state.usage.has(requester)) state.unreachable.delete(requester)
  enforceAllowedWork(state, event.now, effects)
  for (const lease of [...state.leases.values()]) {
    if (!isCommitted(lease)) {
      const code = expiryOf(state, lease, event)
      if (code !== null) fail(state, lease, code, event.now, effects)
    } else if (event.now >= lease.expires + state.config.retention) {
      drop(state, lease, 'expired', effects)
    }
  }
}

/** Returns the error code if an uncommitted lease must end now, else null. Also renews the leases that lose no time. */
function expiryOf(
  { config, timeouts, unreachable }: WorkerState,
  lease: WorkerLease,
  { now, downloading }: Of<'sweep'>,
): string | null {
  const isDownloading = lease.stage === 'fetching' && downloading?.has(lease.requester)
  const isWaiting =
    isDownloading ||
    unreachable.has(lease.requester) ||
    isWaitingInBuffer(lease) ||
    lease.stage === 'finished'
  if (isWaiting || lease.stage === 'running') {
    const renewal = isWaiting ? lease.duration : config.leaseSlack
    lease.expires = Math.min(lease.deadline, Math.max(lease.expires, now + renewal))
    return now >= lease.deadline ? 'compute/expired' : null
  }
  const waited = now - lease.since
  if (isQueued(lease) && waited >= timeouts.maxQueueWait) return 'compute/queued'
  if (lease.stage === 'ready' && waited >= timeouts.maxSlotWait) return 'compute/queued'
  return now >= lease.expires ? 'compute/expired' : null
}

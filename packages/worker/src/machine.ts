import type { Fuel, LeaseId } from '@askee/core'
import { isRetained, selectLeasesToEnd, WORKER_PAUSED_CODE } from './admitted.ts'
import { acceptAssignment } from './assignment.ts'
import {
  addLease,
  isUncommitted,
  LEASE_OVERHEAD_BYTES,
  releaseUncommittedCapacity,
  removeLease,
  updateLeaseSize,
} from './capacity.ts'
import type { WorkerEffect, WorkerEvent } from './events.ts'
import { pruneShares } from './fair-share.ts'
import { chargeSlotTime, requeue, reserveSlot, shouldYield, startNext } from './scheduler.ts'
import type { WorkerLease, WorkerState } from './state.ts'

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
  startNext(state, event.now, effects)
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
  ready(state, event) {
    const lease = state.leases.get(event.lease)
    if (lease?.stage === 'fetching') lease.isReady = true
  },
  started(state, event) {
    const lease = state.leases.get(event.lease)
    if (lease?.stage !== 'fetching') return
    lease.hasBegun = true
    move(lease, 'running', event.now)
  },
  checkpointed(state, { lease: id, now }, effects) {
    const lease = state.leases.get(id)
    if (lease?.stage === 'running' && shouldYield(state, lease, now)) requeue(state, lease, now, effects)
  },
  preempted(state, { leases, now }, effects) {
    for (const lease of leasesOf(state, leases)) requeue(state, lease, now, effects)
  },
  admitted(state, { work, now }, effects) {
    state.allowedWork = work
    enforceAllowedWork(state, now, effects)
  },
  stopping(state, { now }, effects) {
    state.allowedWork = 'nothing'
    for (const lease of state.active) requeue(state, lease, now, effects)
  },
  recalled(state, { from, leases }, effects) {
    for (const lease of leasesOf(state, leases)) {
      if (lease.requester === from && isUncommitted(lease) && !lease.hasBegun)
        fail(state, lease, 'compute/queued', effects)
    }
  },
  prioritized(state, { from, priorities }) {
    for (const { campaign, priority } of priorities) {
      const share = state.shares.get(from)?.campaigns.get(campaign)
      if (share !== undefined) share.priority = priority
    }
  },
  'consent-ended'(state, { leases, code }, effects) {
    for (const lease of leasesOf(state, leases)) fail(state, lease, code, effects)
  },
  shown(state, { leases, document }) {
    for (const lease of leasesOf(state, leases))
      lease.receipts = [...lease.receipts, document].slice(-KEPT_RECEIPTS)
  },
  dropped(state, { from, leases }, effects) {
    for (const lease of leasesOf(state, leases))
      if (lease.requester === from) drop(state, lease, 'dropped', effects)
  },
  slept(state, { span }) {
    for (const lease of state.leases.values()) if (isUncommitted(lease)) lease.expires += span
  },
  renewable(state, { leases, isBuffered = false }) {
    for (const lease of leasesOf(state, leases)) {
      lease.isRenewable = true
      lease.isBuffered = isBuffered
    }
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
    const lease = { ...before, isBlocked: false }
    move(lease, isUncommitted(before) ? 'queued' : 'committed', now)
    addLease(state, lease)
    state.unreachable.add(lease.requester)
    if (isUncommitted(lease)) lease.expires = Math.min(lease.deadline, now + lease.duration)
    else commit(lease, effects)
  }
}

function contact(state: WorkerState, { requester, isReachable }: Of<'contact'>): void {
  if (!isReachable) {
    if (state.usage.has(requester)) state.unreachable.add(requester)
  } else if (state.unreachable.delete(requester)) {
    for (const lease of leasesOf(state, state.queued))
      if (lease.requester === requester) lease.isBlocked = false
  }
}

/** Stops the work that the governor does not allow. Retained leases return to the queue, and the others are handed back. */
function enforceAllowedWork(state: WorkerState, now: number, effects: WorkerEffect[]): void {
  if (state.allowedWork === 'all') return
  for (const lease of leasesOf(state, selectLeasesToEnd(state.allowedWork, state.leases.values()))) {
    if (isRetained(state, lease, now)) requeue(state, lease, now, effects)
    else fail(state, lease, WORKER_PAUSED_CODE, effects)
  }
}

function move(lease: WorkerLease, stage: WorkerLease['stage'], now: number): void {
  lease.stage = stage
  lease.since = now
  lease.isReady = false
}

function computed(state: WorkerState, event: Of<'computed'>, effects: WorkerEffect[]): void {
  const lease = state.leases.get(event.lease)
  if (lease === undefined || !isUncommitted(lease)) return
  releaseUncommittedCapacity(state, lease)
  updateLeaseSize(state, lease, LEASE_OVERHEAD_BYTES + event.outputBytes)
  lease.fuel = event.fuel
  move(lease, 'committed', event.now)
  reserveSlot(state, lease)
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
  if (lease === undefined || !isUncommitted(lease)) return
  lease.isBlocked = event.code.startsWith('mesh/') && state.unreachable.has(lease.requester)
  if (lease.isBlocked) requeue(state, lease, event.now, effects)
  else fail(state, lease, event.code, effects)
}

function fail(state: WorkerState, lease: WorkerLease, code: string, effects: WorkerEffect[]): void {
  // A refusal by the owner or a long wait in the queue does not count as a task failure.
  const isExcused =
    code.startsWith('consent/') ||
    EXCUSED_CODES.has(code) ||
    (code === 'compute/expired' && lease.stage !== 'running')
  if (!isExcused) state.failed++
  removeLease(state, lease)
  const { id, campaign, requester, consent, expires } = lease
  // The failure report may be delivered shortly after the lease has expired.
  const until = expires + state.config.leaseSlack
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
    if (lease !== undefined && own && !isUncommitted(lease)) {
      lease.stage = 'revealed'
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
  if (outcome !== 'accepted' || lease.fuel === null || receipt === null) return 0n
  return lease.receipts.includes(receipt) && credit <= lease.fuel ? credit : 0n
}

function sweep(state: WorkerState, event: Of<'sweep'>, effects: WorkerEffect[]): void {
  pruneShares(state, event.now)
  for (const requester of state.unreachable)
    if (!state.usage.has(requester)) state.unreachable.delete(requester)
  enforceAllowedWork(state, event.now, effects)
  for (const lease of [...state.leases.values()]) {
    if (isUncommitted(lease)) {
      const code = expiryOf(state, lease, event.now)
      if (code !== null) fail(state, lease, code, effects)
    } else if (event.now >= lease.expires + state.config.retention) {
      drop(state, lease, 'expired', effects)
    }
  }
}

/** Returns the error code if an uncommitted lease must end now, else null. Also renews the leases that lose no time. */
function expiryOf({ config, unreachable }: WorkerState, lease: WorkerLease, now: number): string | null {
  const isWaiting =
    unreachable.has(lease.requester) || (lease.isBuffered && (lease.stage === 'queued' || lease.isReady))
  if (isWaiting || (lease.isRenewable && lease.stage === 'running')) {
    const renewal = isWaiting ? lease.duration : config.leaseSlack
    lease.expires = Math.min(lease.deadline, Math.max(lease.expires, now + renewal))
    return now >= lease.deadline ? 'compute/expired' : null
  }
  const hasWaited = now - lease.since >= (config.queueTimeout ?? Number.POSITIVE_INFINITY)
  if (lease.isRenewable && lease.stage === 'queued' && hasWaited) return 'compute/queued'
  return now >= lease.expires ? 'compute/expired' : null
}

import type { Fuel, LeaseId } from '@askee/core'
import {
  addLeaseUsage,
  getCapacityErrorCode,
  isUncommitted,
  LEASE_OVERHEAD_BYTES,
  releaseUncommittedCapacity,
  removeLease,
  updateLeaseSize,
} from './capacity.ts'
import type { WorkerEffect, WorkerEvent } from './events.ts'
import type { WorkerLease, WorkerState } from './state.ts'

export interface WorkerStep {
  readonly state: WorkerState
  readonly effects: readonly WorkerEffect[]
}

/** Receipt documents to remember per lease. Each reveal produces a new one, and the settlement may refer to any of them. */
const KEPT_RECEIPTS = 8

type Of<Type extends WorkerEvent['type']> = WorkerEvent & { type: Type }
type OfferedLease = Of<'assigned'>['leases'][number]

/** Applies one event to the worker's state, in place and deterministically. Only a lease's requester can affect it. */
export function transitionWorker(state: WorkerState, event: WorkerEvent): WorkerStep {
  const effects: WorkerEffect[] = []
  switch (event.type) {
    case 'announced':
      announced(state, event, effects)
      break
    case 'assigned':
      assigned(state, event, effects)
      break
    case 'started':
      move(state, event.lease, 'running', event.now)
      break
    case 'computed':
      computed(state, event, effects)
      break
    case 'failed':
      failed(state, event, effects)
      break
    case 'consent-ended':
      for (const lease of leasesOf(state, event.leases)) fail(state, lease, event.code, effects)
      break
    case 'reveal-asked':
      revealAsked(state, event, effects)
      break
    case 'shown':
      for (const lease of leasesOf(state, event.leases))
        lease.receipts = [...lease.receipts, event.document].slice(-KEPT_RECEIPTS)
      break
    case 'dropped':
      for (const lease of leasesOf(state, event.leases))
        if (lease.requester === event.from) drop(state, lease, 'dropped', effects)
      break
    case 'settled':
      settled(state, event, effects)
      break
    case 'slept':
      for (const lease of state.leases.values()) if (isUncommitted(lease)) lease.expires += event.span
      break
    case 'renewable':
      for (const lease of leasesOf(state, event.leases)) lease.isRenewable = true
      break
    case 'sweep':
      sweep(state, event, effects)
      break
    default:
      event satisfies never
  }
  startNext(state, event.now, effects)
  return { state, effects }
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

function assigned(state: WorkerState, event: Of<'assigned'>, effects: WorkerEffect[]): void {
  const accepted: LeaseId[] = []
  const refused: { lease: LeaseId; code: string }[] = []
  let { room } = event.disk
  for (const offered of event.leases) {
    const code = refusalOf(state, event, offered, room)
    if (code === null) {
      accepted.push(offered.lease)
      if (state.leases.has(offered.lease)) continue
      room -= event.disk.each
      const lease: WorkerLease = {
        id: offered.lease,
        campaign: event.campaign,
        task: offered.task,
        requester: event.requester,
        consent: event.consent,
        module: event.module,
        expires: event.now + leaseDuration(state, event, offered.expiresIn),
        deadline: event.deadline,
        bytes: sizeOf(event, offered),
        fuel: null,
        receipts: [],
        stage: 'queued',
        since: event.now,
      }
      state.leases.set(lease.id, lease)
      addLeaseUsage(state, lease)
      state.queued.push(offered.lease)
    } else {
      state.refused++
      refused.push({ lease: offered.lease, code })
    }
  }
  effects.push({ type: 'answer', accepted, refused })
}

/**
 * Returns the requested lease duration, shortened if necessary. A lease lasts neither past the campaign's deadline nor longer
 * than a full queue of the campaign's tasks could take.
 */
function leaseDuration(state: WorkerState, event: Of<'assigned'>, asked: number): number {
  const { queue, leaseSlack } = state.config
  return Math.min(asked, event.deadline - event.now, event.wallTime * queue + leaseSlack)
}

/** The maximum number of bytes that the lease may occupy. */
function sizeOf(event: Of<'assigned'>, { inputBytes }: OfferedLease): number {
  return LEASE_OVERHEAD_BYTES + inputBytes + event.outputBytes
}

function refusalOf(
  state: WorkerState,
  event: Of<'assigned'>,
  offered: OfferedLease,
  room: number,
): string | null {
  if (event.from !== event.requester) return 'compute/not-requester'
  if (event.refusal !== null) return event.refusal
  if (event.now >= event.deadline) return 'compute/deadline'
  if (offered.task >= event.count) return 'compute/task'
  const held = state.leases.get(offered.lease)
  if (held !== undefined) {
    // The same lease twice is a retransmission. With a different campaign, task or requester it is invalid.
    const same =
      held.requester === event.from && held.campaign === event.campaign && held.task === offered.task
    return same ? null : 'compute/lease'
  }
  if (event.disk.each > room) return 'consent/storage'
  return getCapacityErrorCode(state, event.requester, event.campaign, offered.task, sizeOf(event, offered))
}

function move(state: WorkerState, id: LeaseId, stage: WorkerLease['stage'], now: number): void {
  const lease = state.leases.get(id)
  if (lease === undefined) return
  lease.stage = stage
  lease.since = now
}

function computed(state: WorkerState, event: Of<'computed'>, effects: WorkerEffect[]): void {
  const lease = state.leases.get(event.lease)
  if (lease === undefined || !isUncommitted(lease)) return
  releaseUncommittedCapacity(state, lease)
  updateLeaseSize(state, lease, LEASE_OVERHEAD_BYTES + event.outputBytes)
  lease.fuel = event.fuel
  // The requester may be offline, so the result is kept until the campaign ends.
  lease.expires = lease.deadline
  move(state, event.lease, 'committed', event.now)
  state.completed++
  const { id, campaign, requester, consent, expires: until } = lease
  effects.push({ type: 'commit', lease: id, campaign, requester, consent, until })
}

function failed(state: WorkerState, event: Of<'failed'>, effects: WorkerEffect[]): void {
  const lease = state.leases.get(event.lease)
  if (lease !== undefined && isUncommitted(lease)) fail(state, lease, event.code, effects)
}

function fail(state: WorkerState, lease: WorkerLease, code: string, effects: WorkerEffect[]): void {
  // A refusal by the owner or a long wait in the queue does not count as a task failure.
  const isExcused =
    code.startsWith('consent/') ||
    code === 'compute/queued' ||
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
  for (const lease of [...state.leases.values()]) {
    if (isUncommitted(lease)) {
      const code = expiryOf(state, lease, event.now)
      if (code !== null) fail(state, lease, code, effects)
    } else if (event.now >= lease.expires + state.config.retention) {
      drop(state, lease, 'expired', effects)
    }
  }
}

/** Returns the error code if an uncommitted lease must end now, else null. Also renews a running task's lease. */
function expiryOf({ config }: WorkerState, lease: WorkerLease, now: number): string | null {
  if (lease.isRenewable && lease.stage === 'running') {
    lease.expires = Math.min(lease.deadline, Math.max(lease.expires, now + config.leaseSlack))
    return now >= lease.deadline ? 'compute/expired' : null
  }
  const hasWaited = now - lease.since >= (config.queueTimeout ?? Number.POSITIVE_INFINITY)
  if (lease.isRenewable && lease.stage === 'queued' && hasWaited) return 'compute/queued'
  return now >= lease.expires ? 'compute/expired' : null
}

/** Starts up to `slots` leases per requester, so that one requester's slow downloads do not delay the others. */
function startNext(state: WorkerState, now: number, effects: WorkerEffect[]): void {
  const { usage, total } = state
  const next = state.queued.filter((id) => {
    const requester = state.leases.get(id)?.requester
    const own = requester === undefined ? undefined : usage.get(requester)
    if (own === undefined || own.busy >= state.config.slots) return false
    own.busy++
    total.busy++
    return true
  })
  if (next.length === 0) return
  const begun = new Set(next)
  state.queued = state.queued.filter((id) => !begun.has(id))
  for (const id of next) {
    move(state, id, 'fetching', now)
    effects.push({ type: 'start', lease: id })
  }
}

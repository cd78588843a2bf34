import type { CampaignId, Milliseconds, Timestamp } from '@askee/core'
import { isUncommitted, usagesOf } from './capacity.ts'
import type { WorkerEffect } from './events.ts'
import { leadOver, QUANTUM, sharesOf } from './fair-share.ts'
import type { WorkerLease, WorkerState } from './state.ts'

/** How long a slot stays reserved while its task's data is fetched, or while the next assignment is expected. */
const GRACE: Milliseconds = 2000
/** A longer gap between two events means that the machine slept, and is not charged. */
const MAX_CHARGE: Milliseconds = 60_000

/** Charges the time since the last event to the requesters and campaigns that used a slot. */
export function chargeSlotTime(state: WorkerState, now: Timestamp): void {
  const span = state.allowedWork === 'frozen' ? 0 : Math.min(MAX_CHARGE, Math.max(0, now - state.chargedAt))
  for (const lease of state.active) {
    if (!isUncommitted(lease) && !usesSlot(lease, now)) state.active.delete(lease)
    if (!usesSlot(lease, state.chargedAt)) continue
    for (const share of sharesOf(state, lease)) {
      share.used += span
      share.activeAt = now
    }
  }
  state.chargedAt = now
}

function usesSlot({ stage, since }: WorkerLease, now: Timestamp): boolean {
  return stage === 'running' || Math.abs(now - since) < GRACE
}

/** A slow download gives up its slot, so that it does not delay other requesters. When it ends, the count may be negative. */
function countFreeSlots({ active, config }: WorkerState, now: Timestamp): number {
  let free = config.slots
  for (const lease of active) if (lease.isReady || usesSlot(lease, now)) free--
  return free
}

/** Fills the free slots, each time from the share that is furthest behind (CMP-14). */
export function startNext(state: WorkerState, now: Timestamp, effects: WorkerEffect[]): void {
  if (state.allowedWork !== 'all' || state.queued.length === 0) return
  for (let free = countFreeSlots(state, now); free > 0; free--) {
    const candidates = nextOfEachCampaign(state).filter((lease) => isBelowSlotLimit(state, lease))
    if (candidates.length === 0) return
    const lease = candidates.reduce((best, other) => (leadOver(state, best, other) > 0 ? other : best))
    state.queued.splice(state.queued.indexOf(lease.id), 1)
    for (const usage of usagesOf(state, lease)) usage.busy++
    state.active.add(lease)
    lease.stage = 'fetching'
    lease.since = now
    effects.push({ type: 'start', lease: lease.id })
  }
}

function isBelowSlotLimit({ usage, config }: WorkerState, { requester }: WorkerLease): boolean {
  return (usage.get(requester)?.busy ?? 0) < config.slots
}

/** Begun tasks come first. A buffer then runs by task index, so that audits and further replicas do not wait for hours. */
function nextOfEachCampaign({ queued, leases }: WorkerState): WorkerLease[] {
  const next = new Map<CampaignId, WorkerLease>()
  const rank = ({ hasBegun, isBuffered, task }: WorkerLease): number =>
    hasBegun ? -1 : isBuffered ? task : 0
  for (const id of queued) {
    const lease = leases.get(id) as WorkerLease
    const best = next.get(lease.campaign)
    if (!lease.isBlocked && (best === undefined || rank(lease) < rank(best))) next.set(lease.campaign, lease)
  }
  return [...next.values()]
}

/** Suspends a fetching or running task, and returns its lease to the queue. */
export function requeue(
  state: WorkerState,
  lease: WorkerLease,
  now: Timestamp,
  effects: WorkerEffect[],
): void {
  if (!isUncommitted(lease) || !state.active.delete(lease)) return
  for (const usage of usagesOf(state, lease)) usage.busy--
  lease.stage = 'queued'
  lease.since = now
  lease.isReady = false
  state.queued.unshift(lease.id)
  effects.push({ type: 'suspend', lease: lease.id })
}

/** Whether a task that has just saved a checkpoint should give its slot to a share that is behind. */
export function shouldYield(state: WorkerState, lease: WorkerLease, now: Timestamp): boolean {
  // Any other lease would expire in the queue.
  if (!lease.isBuffered || state.allowedWork !== 'all') return false
  const rivals =
    countFreeSlots(state, now) < 0
      ? [...state.active].filter(({ isReady }) => isReady)
      : nextOfEachCampaign(state).filter(
          (next) => next.requester === lease.requester || isBelowSlotLimit(state, next),
        )
  return rivals.some((rival) => leadOver(state, lease, rival) > QUANTUM)
}

/**
 * Briefly reserves a finished task's slot if its campaign is behind and has no lease left. The next one arrives only after the
 * commitment, and by then a long task would have taken the slot.
 */
export function reserveSlot(state: WorkerState, finished: WorkerLease): void {
  if (state.queued.some((id) => state.leases.get(id)?.campaign === finished.campaign)) return
  const rivals = nextOfEachCampaign(state)
  if (rivals.length > 0 && rivals.every((rival) => leadOver(state, rival, finished) > GRACE))
    state.active.add(finished)
}

/** Ends one of the campaign's reservations, because a lease has arrived. */
export function releaseReservedSlot({ active }: WorkerState, campaign: CampaignId): void {
  const reserved = active.values().find((lease) => lease.campaign === campaign && !isUncommitted(lease))
  if (reserved !== undefined) active.delete(reserved)
}

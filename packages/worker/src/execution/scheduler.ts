/** The only place that counts slots and memory. It decides which leases start, and which runs get a slot. */

import type { CampaignId, Timestamp } from '@askee/core'
import type { WorkerEffect } from '../leases/events.ts'
import { isActive, isQueued, move, type WorkerLease } from '../leases/lease.ts'
import type { WorkerState } from '../leases/state.ts'
import { countSlots } from '../limits/slot-count.ts'
import { MAX_CHARGE, QUANTUM, SLOT_GRACE } from '../timing.ts'
import { leadOver, sharesOf } from './fair-share.ts'

/** The leases whose runs or replays hold a slot. A run holds it until its process has exited, even if its lease has ended. */
export function slotHolders({ slots }: WorkerState): WorkerLease[] {
  return [...slots.values()].flatMap(({ lease, use }) => (use === 'reserved' ? [] : lease))
}

/** The leases that hold a slot or are about to. A slow download has none, so that it does not delay other requesters. */
function occupants({ slots, live }: WorkerState, now: Timestamp): WorkerLease[] {
  const leases = [...slots.values()].map(({ lease }) => lease)
  for (const lease of live.values()) {
    const isOccupant = lease.stage === 'running' || (lease.stage === 'fetching' && isInGrace(lease, now))
    if (isOccupant && !slots.has(lease.id)) leases.push(lease)
  }
  return leases
}

function isInGrace({ since }: WorkerLease, now: Timestamp): boolean {
  return Math.abs(now - since) < SLOT_GRACE
}

/** Charges the time since the last event to the requesters and campaigns that used a slot, and ends old reservations. */
export function chargeSlotTime(state: WorkerState, now: Timestamp): void {
  if (now === state.chargedAt) return
  const span = state.allowedWork === 'frozen' ? 0 : Math.min(MAX_CHARGE, Math.max(0, now - state.chargedAt))
  for (const share of occupants(state, state.chargedAt).flatMap((lease) => sharesOf(state, lease))) {
    share.used += span
    share.activeAt = now
  }
  for (const [id, { lease, use }] of state.slots)
    if (use === 'reserved' && !isInGrace(lease, now)) state.slots.delete(id)
  state.chargedAt = now
}

/** The running leases, in the order in which their tasks first ran. */
function runningLeases({ live }: WorkerState): WorkerLease[] {
  const running = [...live.values()].filter((lease) => lease.stage === 'running')
  return running.sort((a, b) => a.startOrder - b.startOrder)
}

/** Estimates tasks' memory. Until one of its tasks is complete, a campaign is judged by its oldest running task. */
function memoryEstimator(state: WorkerState): (lease: WorkerLease) => number {
  if (state.limits.memoryBytes === Number.POSITIVE_INFINITY) return () => 0
  const oldest = new Map(
    runningLeases(state)
      .reverse()
      .map(({ campaign, peakBytes }) => [campaign, peakBytes]),
  )
  return ({ campaign, peakBytes }) =>
    Math.max(peakBytes, state.campaignPeaks.get(campaign) ?? oldest.get(campaign) ?? 0)
}

/** Returns a test of whether a task fits beside `others` (GOV-8). A single task always fits. */
function fitsBeside(state: WorkerState, others: readonly WorkerLease[]): (lease: WorkerLease) => boolean {
  if (others.length >= state.limits.slots) return () => false
  const expected = memoryEstimator(state)
  const free = others.reduce((bytes, other) => bytes - expected(other), state.limits.memoryBytes)
  return (lease) => others.length === 0 || expected(lease) <= free
}

/** The number of tasks that can run at once: the running ones, and as many as fit of the smallest that waits. */
export function countUsableSlots(state: WorkerState): number {
  const expected = memoryEstimator(state)
  const running = runningLeases(state).map(expected)
  const waiting = [...state.live.values()].filter(({ stage }) => stage !== 'running' && stage !== 'finished')
  const next = waiting.length > 0 ? Math.min(...waiting.map(expected)) : (running.at(-1) ?? 0)
  return countSlots(state.limits, next, running)
}

/** Suspends the newest tasks while the measured memory exceeds the limit. Estimates only keep tasks from starting. */
export function enforceMemoryLimit(state: WorkerState, now: Timestamp, effects: WorkerEffect[]): void {
  // A frozen task could not save itself, and does not grow.
  if (state.allowedWork === 'frozen') return
  const running = runningLeases(state)
  const peaks = running.map(({ peakBytes }) => peakBytes)
  const fitting = countSlots({ ...state.limits, slots: running.length }, 0, peaks)
  for (const lease of running.slice(fitting)) requeue(lease, now, effects)
}

/** Fills the free slots: first with a replay and the runs that have their data, then from the queue. */
export function schedule(state: WorkerState, now: Timestamp, effects: WorkerEffect[]): void {
  if (state.allowedWork === 'frozen' || state.allowedWork === 'nothing') return
  const grant = (lease: WorkerLease, use: 'run' | 'replay'): boolean => {
    const holders = slotHolders(state)
    if (holders.some(({ id }) => id === lease.id) || !fitsBeside(state, holders)(lease)) return false
    state.slots.set(lease.id, { lease, use })
    effects.push({ type: 'grant', lease: lease.id })
    return true
  }
  if (state.replay !== null && grant(state.replay, 'replay')) state.replay = null
  for (const lease of state.live.values())
    if (lease.stage === 'ready' && grant(lease, 'run')) move(lease, { stage: 'starting' }, now)
  while (state.allowedWork === 'all') {
    const others = occupants(state, now)
    const candidates = nextOfEachCampaign(state, others)
    if (candidates.length === 0) return
    // The share that is furthest behind goes first (CMP-14).
    const lease = candidates.reduce((best, other) =>
      leadOver(state, others, best, other) > 0 ? other : best,
    )
    move(lease, { stage: 'fetching' }, now)
    effects.push({ type: 'start', lease: lease.id })
  }
}

/**
 * Returns each campaign's next queued lease that could start beside `others`. Begun tasks come first. A buffer then runs by task
 * index, so that audits and further replicas do not wait for hours.
 */
function nextOfEachCampaign(state: WorkerState, others: readonly WorkerLease[]): WorkerLease[] {
  if (others.length >= state.limits.slots) return []
  const fits = fitsBeside(state, others)
  const holders = slotHolders(state)
  const live = [...state.live.values()]
  const busy = Map.groupBy(
    live.filter((lease) => lease.stage === 'fetching' || (isActive(lease) && others.includes(lease))),
    ({ requester }) => requester,
  )
  const rank = ({ startOrder, isBuffered, task }: WorkerLease): number =>
    startOrder !== null ? -1 : isBuffered ? task : 0
  // An earlier run of the task may still save a checkpoint, or finish.
  const isStopping = ({ id, campaign, task }: WorkerLease): boolean =>
    holders.some((holder) => holder.id === id || (holder.task === task && holder.campaign === campaign))
  const next = new Map<CampaignId, WorkerLease>()
  for (const lease of live) {
    const best = next.get(lease.campaign)
    if (lease.stage !== 'queued' || (best !== undefined && rank(best) <= rank(lease))) continue
    const mayDownload = (busy.get(lease.requester)?.length ?? 0) < state.limits.slots
    if (mayDownload && fits(lease) && !isStopping(lease)) next.set(lease.campaign, lease)
  }
  return [...next.values()]
}

/** Suspends a lease's run, if it has one, and returns the lease to the queue. */
export function requeue(lease: WorkerLease, now: Timestamp, effects: WorkerEffect[]): void {
  if (!isActive(lease)) return
  move(lease, { stage: 'queued' }, now)
  effects.push({ type: 'suspend', lease: lease.id })
}

/** Whether a task that has just saved a checkpoint should give its slot to a share that is behind. */
export function shouldYield(state: WorkerState, lease: WorkerLease, now: Timestamp): boolean {
  // Any other lease would expire in the queue.
  if (!lease.isBuffered || state.allowedWork !== 'all') return false
  const others = occupants(state, now).filter((other) => other !== lease)
  const ready = [...state.live.values()]
    .filter(({ stage }) => stage === 'ready')
    .filter(fitsBeside(state, others))
  const rivals = ready.length > 0 ? ready : nextOfEachCampaign(state, others)
  return rivals.some((rival) => leadOver(state, others, lease, rival) > QUANTUM)
}

/**
 * Frees a finished task's slot, or briefly reserves it if its campaign is behind and has no lease left. The next one arrives only
 * after the commitment, and by then a long task would have taken the slot.
 */
export function freeOrReserveSlot(state: WorkerState, finished: WorkerLease, now: Timestamp): void {
  state.slots.delete(finished.id)
  if (state.live.values().some((lease) => isQueued(lease) && lease.campaign === finished.campaign)) return
  const others = occupants(state, now)
  const rivals = nextOfEachCampaign(state, others)
  if (rivals.length > 0 && rivals.every((rival) => leadOver(state, others, rival, finished) > SLOT_GRACE))
    state.slots.set(finished.id, { lease: finished, use: 'reserved' })
}

/** Ends one of the campaign's reservations, because a lease has arrived. */
export function releaseReservedSlot({ slots }: WorkerState, campaign: CampaignId): void {
  const slot = slots.values().find(({ lease, use }) => use === 'reserved' && lease.campaign === campaign)
  if (slot !== undefined) slots.delete(slot.lease.id)
}

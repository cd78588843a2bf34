import type { Digest, LeaseId } from '@askee/core'
import { sharesOf } from '../execution/fair-share.ts'
import { releaseReservedSlot } from '../execution/scheduler.ts'
import { addLease, getCapacityErrorCode, isUncommitted, LEASE_OVERHEAD_BYTES } from '../limits/capacity.ts'
import { NEXT_ASSIGNMENT_WAIT } from '../timing.ts'
import type { WorkerEffect, WorkerEvent } from './events.ts'
import type { WorkerLease, WorkerState } from './state.ts'

type Assigned = WorkerEvent & { type: 'assigned' }
type OfferedLease = Assigned['leases'][number]

/** Accepts as many of the assigned leases as consent and capacity allow. */
export function acceptAssignment(state: WorkerState, event: Assigned, effects: WorkerEffect[]): void {
  const accepted: LeaseId[] = []
  const refused: { lease: LeaseId; code: string }[] = []
  let { room } = event.disk
  const conflict = wouldEvictSharedData(state, event) ? 'compute/queued' : null
  for (const offered of event.leases) {
    const code = refusalOf(state, event, offered, room) ?? conflict
    if (code === null) {
      accepted.push(offered.lease)
      if (state.leases.has(offered.lease)) continue
      room -= event.disk.each
      const duration = leaseDuration(state, event, offered.expiresIn)
      const lease: WorkerLease = {
        id: offered.lease,
        campaign: event.campaign,
        task: offered.task,
        requester: event.requester,
        consent: event.consent,
        module: event.module,
        shared: event.shared,
        acceptedAt: event.now,
        duration,
        expires: event.now + duration,
        deadline: event.deadline,
        bytes: sizeOf(event, offered),
        peakBytes: 0,
        startOrder: null,
        isBuffered: false,
        stage: 'queued',
        since: event.now,
      }
      addLease(state, lease)
      for (const share of sharesOf(state, lease)) share.activeAt = event.now
      releaseReservedSlot(state, event.campaign)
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
function leaseDuration(state: WorkerState, event: Assigned, asked: number): number {
  const { queue, leaseSlack } = state.config
  return Math.min(asked, event.deadline - event.now, event.wallTime * queue + leaseSlack)
}

/** The maximum number of bytes that the lease may occupy. */
function sizeOf(event: Assigned, { inputBytes }: OfferedLease): number {
  return LEASE_OVERHEAD_BYTES + inputBytes + event.outputBytes
}

function refusalOf(state: WorkerState, event: Assigned, offered: OfferedLease, room: number): string | null {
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

/**
 * Whether the campaign's shared data would evict that of a campaign in progress. Such campaigns run one after the other, or each
 * switch would download the data again.
 */
function wouldEvictSharedData({ leases }: WorkerState, { shared, requester, now }: Assigned): boolean {
  if (shared === undefined) return false
  const inUse = new Map<Digest, number>()
  for (const lease of leases.values()) {
    if (lease.shared === undefined || lease.requester !== requester) continue
    if (!isUncommitted(lease) && now - lease.since >= NEXT_ASSIGNMENT_WAIT) continue
    if (lease.shared.digest === shared.digest) return false
    inUse.set(lease.shared.digest, lease.shared.bytes)
  }
  return inUse.size > 0 && inUse.values().reduce((sum, bytes) => sum + bytes, shared.bytes) > shared.limit
}

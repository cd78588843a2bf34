import type { LeaseId, Timestamp } from '@askee/core'
import type { AllowedWorkLevel } from '../api.ts'
import { isActive, isQueued, isWaitingInBuffer, type WorkerLease } from '../leases/lease.ts'
import type { WorkerState } from '../leases/state.ts'

/** The error code sent to requesters while the worker is paused. They then wait, and do not penalize the worker. */
export const WORKER_PAUSED_CODE = 'consent/suspended'

/** Whether a lease's stage is permitted at this level of allowed work. A result always is. */
export function mayContinue(work: AllowedWorkLevel, lease: WorkerLease): boolean {
  if (isQueued(lease)) return work === 'all'
  if (!isActive(lease) || work === 'all' || work === 'begun') return true
  return work === 'frozen' && lease.stage === 'running'
}

/** Returns the leases whose stage is not permitted at this level of allowed work. */
export function selectLeasesToEnd(work: AllowedWorkLevel, leases: Iterable<WorkerLease>): LeaseId[] {
  return [...leases].filter((lease) => !mayContinue(work, lease)).map(({ id }) => id)
}

/**
 * Whether a lease is held for the long term: it is stored on disk with its data, and outlasts a pause. A young lease is not,
 * because short tasks are better finished by another node.
 */
export function isRetained(
  { unreachable, timeouts }: WorkerState,
  lease: WorkerLease,
  now: Timestamp,
): boolean {
  if (unreachable.has(lease.requester)) return true
  return lease.isBuffered && now - lease.acceptedAt >= timeouts.retainAfter
}

/** Returns the list of a heartbeat in which the lease belongs. */
export function heartbeatListOf(
  { allowedWork }: WorkerState,
  lease: WorkerLease,
): 'campaigns' | 'frozen' | 'waiting' {
  if (lease.stage === 'running') return allowedWork === 'frozen' ? 'frozen' : 'campaigns'
  if (isQueued(lease) && lease.startOrder !== null && allowedWork !== 'all') return 'frozen'
  return isWaitingInBuffer(lease) ? 'waiting' : 'campaigns'
}

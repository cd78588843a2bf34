import type { LeaseId, Timestamp } from '@askee/core'
import type { AllowedWorkLevel } from './api.ts'
import { isUncommitted } from './capacity.ts'
import type { WorkerLease, WorkerState } from './state.ts'

/** The error code sent to requesters while the worker is paused. They then wait, and do not penalize the worker. */
export const WORKER_PAUSED_CODE = 'consent/suspended'

/** For each level of allowed work, the stages in which a lease may continue. */
const KEPT_STAGES: Readonly<Record<AllowedWorkLevel, readonly WorkerLease['stage'][]>> = {
  all: ['queued', 'fetching', 'running'],
  begun: ['fetching', 'running'],
  frozen: ['running'],
  nothing: [],
}

/** Returns the leases whose stage is not permitted at this level of allowed work. */
export function selectLeasesToEnd(work: AllowedWorkLevel, leases: Iterable<WorkerLease>): LeaseId[] {
  const ended = [...leases].filter(
    (lease) => isUncommitted(lease) && !KEPT_STAGES[work].includes(lease.stage),
  )
  return ended.map(({ id }) => id)
}

/**
 * Whether a lease is held for the long term: it is stored on disk with its data, and outlasts a pause. A young lease is not,
 * because short tasks are better finished by another node.
 */
export function isRetained(
  { unreachable, config }: WorkerState,
  lease: WorkerLease,
  now: Timestamp,
): boolean {
  if (unreachable.has(lease.requester)) return true
  return lease.isBuffered === true && now - lease.acceptedAt >= (config.queueTimeout ?? 0)
}

/** Returns the list of a heartbeat in which the lease belongs. */
export function heartbeatListOf(
  { allowedWork }: WorkerState,
  { stage, hasBegun, isReady, isBuffered }: WorkerLease,
): 'campaigns' | 'frozen' | 'waiting' {
  if (stage === 'running') return allowedWork === 'frozen' ? 'frozen' : 'campaigns'
  if (stage === 'queued' && hasBegun && allowedWork !== 'all') return 'frozen'
  return isBuffered && (stage === 'queued' || isReady) ? 'waiting' : 'campaigns'
}

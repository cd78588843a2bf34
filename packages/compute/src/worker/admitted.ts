import type { LeaseId } from '@askee/core'
import type { AllowedWorkLevel } from '../api.ts'
import { isUncommitted } from './capacity.ts'
import type { WorkerLease } from './state.ts'

/** The error code sent to requesters while the worker is paused. They then wait, and do not penalize the worker. */
export const WORKER_PAUSED_CODE = 'consent/suspended'

/** For each level of allowed work, the stages in which a lease may continue. */
const KEPT_STAGES: Readonly<Record<AllowedWorkLevel, readonly WorkerLease['stage'][]>> = {
  all: ['queued', 'fetching', 'running'],
  begun: ['fetching', 'running'],
  frozen: ['running'],
  nothing: [],
}

/** Returns the leases that must end because their stage is not permitted at this level of allowed work. */
export function selectLeasesToEnd(work: AllowedWorkLevel, leases: Iterable<WorkerLease>): LeaseId[] {
  const ended = [...leases].filter(
    (lease) => isUncommitted(lease) && !KEPT_STAGES[work].includes(lease.stage),
  )
  return ended.map(({ id }) => id)
}

import type { LeaseId } from '@askee/core'
import type { AdmittedWork } from '../api.ts'
import { isUncommitted } from './capacity.ts'
import type { WorkerLease } from './state.ts'

/** The error code sent to requesters while the worker is paused. They wait for this node and do not penalize it. */
export const WORKER_PAUSED_CODE = 'consent/suspended'

/** For each `AdmittedWork` level, the stages in which a lease may continue. */
const KEPT_STAGES: Readonly<Record<AdmittedWork, readonly WorkerLease['stage'][]>> = {
  all: ['queued', 'fetching', 'running'],
  begun: ['fetching', 'running'],
  frozen: ['running'],
  nothing: [],
}

/** Returns the leases that must end because this `AdmittedWork` level does not allow their stage. */
export function leasesToEnd(work: AdmittedWork, leases: Iterable<WorkerLease>): LeaseId[] {
  const ended = [...leases].filter(
    (lease) => isUncommitted(lease) && !KEPT_STAGES[work].includes(lease.stage),
  )
  return ended.map(({ id }) => id)
}

import type { LeaseId } from '@askee/core'
import type { AdmittedWork } from '../api.ts'
import { isLive } from './capacity.ts'
import type { WorkerLease } from './state.ts'

/** The code sent to requesters while the owner admits no work. They wait for this node and do not penalize it. */
export const NOT_NOW = 'consent/suspended'

/** The lease stages that may continue at each admission level. */
const KEPT_STAGES: Readonly<Record<AdmittedWork, readonly WorkerLease['stage'][]>> = {
  all: ['queued', 'fetching', 'running'],
  begun: ['fetching', 'running'],
  frozen: ['running'],
  nothing: [],
}

/** The leases that must end at this admission level. */
export function endedBy(work: AdmittedWork, leases: Iterable<WorkerLease>): LeaseId[] {
  const ended = [...leases].filter((lease) => isLive(lease) && !KEPT_STAGES[work].includes(lease.stage))
  return ended.map(({ id }) => id)
}

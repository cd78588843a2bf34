import {
  attemptsUsedByFailure,
  drawnFailureLead,
  hasCredibleFailure,
  isConfirmedByReferee,
  MAX_ATTEMPTS_PER_NODE,
  summarizeTaskFailure,
} from '../src/coordinator/leases/failures.ts'
import type { CoordinatorState } from '../src/coordinator/state/state.ts'
import type { TaskRecord } from '../src/coordinator/state/task.ts'
import { leasesOf } from '../src/coordinator/state/votes.ts'

export * from '../src/coordinator/leases/failures.ts'

const DRAWS_FOR_VERDICT = 12

/** @deprecated Use `isFailureEstablished`. */
export function isBeforeFirstResult({ turnarounds, referee, credit }: CoordinatorState): boolean {
  return turnarounds === undefined && referee.computed === 0 && Object.keys(credit).length === 0
}

/** @deprecated Use `isFailureEstablished`. */
export function isFailingByDraws(state: CoordinatorState, task: TaskRecord): boolean {
  const failure = summarizeTaskFailure(task)
  if (failure === undefined) return false
  // A failure that may be transient needs as many more draws as a node has attempts.
  const attempts = MAX_ATTEMPTS_PER_NODE / attemptsUsedByFailure(failure.code)
  if (drawnFailureLead(state, task) < attempts * DRAWS_FOR_VERDICT) return false
  if (isConfirmedByReferee(task)) return true
  // If one node has completed the task, a second may too.
  if (leasesOf(state, task).some(({ stage }) => stage !== 'live')) return false
  // Only new identities may be online.
  return hasCredibleFailure(state, task) || isBeforeFirstResult(state)
}

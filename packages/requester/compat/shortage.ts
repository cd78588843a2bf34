import type { Milliseconds, Timestamp } from '@askee/core'
import type { CoordinatorState } from '../src/coordinator/state/state.ts'

export * from '../src/coordinator/leases/shortage.ts'

const STRANDED_AFTER: Milliseconds = 10_000

/** @deprecated Use the field `stranded` of the campaign's summary. */
export function countStrandedTasks(state: CoordinatorState, now: Timestamp): number {
  if (state.phase !== 'running' || state.present.size === 0) return 0
  const isLasting = (since: Timestamp | null): boolean => since !== null && now - since >= STRANDED_AFTER
  const begun = Object.keys(state.active)
    .map((index) => state.tasks[Number(index)])
    .filter(
      (task) => task?.status === 'open' && task.replication.kind !== 'single' && isLasting(task.stuckSince),
    )
  return begun.length + (isLasting(state.stuckSince) ? state.config.count - state.nextFresh : 0)
}

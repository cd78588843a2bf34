import type { Milliseconds } from '@askee/core'
import { hasCredibleFailure } from '../src/coordinator/leases/failures.ts'
import type { StepContext } from '../src/coordinator/state/context.ts'
import { canAffordRun, isRefereeBusy, refereeBudget } from '../src/coordinator/state/referee-budget.ts'
import type { CoordinatorState } from '../src/coordinator/state/state.ts'
import type { TaskRecord } from '../src/coordinator/state/task.ts'
import { updateReferee } from '../src/coordinator/state/updates.ts'

export * from '../src/coordinator/state/referee-budget.ts'
export * from '../src/coordinator/verification/referee.ts'

/** @deprecated Use `requestReferee`, which checks the budget. */
export function startRefereeRun(ctx: StepContext, task: number): void {
  if (isRefereeBusy(ctx.state)) return
  updateReferee(ctx, { running: { task } })
  ctx.effects.push({ type: 'referee', task })
}

const MIN_ALLOWANCE: Milliseconds = 30_000

interface PlannedRun {
  readonly task: number
  readonly timeLimit?: Milliseconds
}

/** @deprecated Use `requestReferee`. */
export function planDisputeRun(state: CoordinatorState, task: number): PlannedRun | undefined {
  if (state.tasks[task]?.review.hasRefereeFailed) return undefined
  return canAffordRun(state, 'dispute') ? { task } : planTimeLimitedRun(state, task)
}

/** @deprecated Use `requestReferee`. */
export function planFailureRun(state: CoordinatorState, task: TaskRecord): PlannedRun | undefined {
  const isFirst = !state.referee.confirmedFailures && !task.review.hasRefereeFailed
  if (isFirst && refereeBudget(state) > 0 && hasCredibleFailure(state, task)) return { task: task.index }
  return planDisputeRun(state, task.index)
}

/** @deprecated Use `requestReferee`. */
export function planTimeLimitedRun(state: CoordinatorState, task: number): PlannedRun | undefined {
  const timeLimit = Math.ceil(MIN_ALLOWANCE - state.referee.cpuTime)
  return refereeBudget(state) > 0 && timeLimit > 0 ? { task, timeLimit } : undefined
}

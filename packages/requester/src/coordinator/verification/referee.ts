import type { Milliseconds } from '@askee/core'
import { isConfirmedByReferee } from '../leases/failures.ts'
import type { StepContext } from '../state/context.ts'
import type { EventOf } from '../state/events.ts'
import {
  isRefereeBusy,
  isWithReferee,
  mayUseReferee,
  REFEREE_PURPOSES,
  type RefereePurpose,
} from '../state/referee-budget.ts'
import type { TaskRecord } from '../state/task.ts'
import { updateReferee, updateTask, updateTaskPart } from '../state/updates.ts'

/** Minimum CPU time charged for one referee run, to cover its start-up cost. */
const MIN_CHARGE: Milliseconds = 500

/** The referee's only entry. Starts a run unless the referee is busy or the purpose's budget is used up. */
export function requestReferee(ctx: StepContext, task: TaskRecord, purpose: RefereePurpose): void {
  const { state } = ctx
  if (
    isWithReferee(state, task.index) ||
    isRefereeBusy(state, purpose) ||
    !mayUseReferee(state, task, purpose)
  )
    return
  if (REFEREE_PURPOSES[purpose].isAudit) updateReferee(ctx, { audits: (state.referee.audits ?? 0) + 1 })
  const { running, parallel = [] } = state.referee
  updateReferee(ctx, running ? { parallel: [...parallel, task.index] } : { running: { task: task.index } })
  ctx.effects.push({ type: 'referee', task: task.index })
}

/** Frees the slot of the task's run, if it has one. */
export function releaseRefereeSlot(ctx: StepContext, task: number): void {
  const { running, parallel } = ctx.state.referee
  if (running?.task === task) updateReferee(ctx, { running: undefined })
  else if (parallel?.includes(task))
    updateReferee(ctx, { parallel: parallel.filter((other) => other !== task) })
}

/** Records the end of a run. Returns false if the referee was not running this task. */
export function recordRefereeRun(ctx: StepContext, event: EventOf<'refereed'>): boolean {
  const { state } = ctx
  const { task: index, reference, cpuTime, failure } = event
  const { referee } = state
  const task = state.tasks[index]
  if (!isWithReferee(state, index) || task === undefined) return false
  releaseRefereeSlot(ctx, index)
  updateReferee(ctx, { cpuTime: referee.cpuTime + Math.max(MIN_CHARGE, cpuTime) })
  if (reference === null) updateTaskPart(ctx, task, 'review', { hasRefereeFailed: true })
  if (failure !== undefined) updateTaskPart(ctx, task, 'review', { refereeFailure: failure })
  if (reference !== null || isConfirmedByReferee(task)) {
    updateTask(ctx, task, { reference })
    updateReferee(ctx, { computed: referee.computed + 1 })
    if (reference === null) updateReferee(ctx, { confirmedFailures: (referee.confirmedFailures ?? 0) + 1 })
    if (task.attempts.failures !== null)
      updateReferee(ctx, { lastFailureReport: reference ? 'refuted' : 'confirmed' })
    return true
  }
  updateReferee(ctx, { failures: (referee.failures ?? 0) + 1 })
  // A volunteer takes over an audit.
  if (task.status === 'open') updateTask(ctx, task, { needsAuditor: true })
  if (task.review.audit === 'referee') updateTaskPart(ctx, task, 'review', { audit: 'volunteer' })
  return true
}

import type { Milliseconds } from '@askee/core'
import { isConfirmedByReferee } from '../leases/failures.ts'
import type { StepContext } from '../state/context.ts'
import type { EventOf } from '../state/events.ts'
import type { CoordinatorState } from '../state/state.ts'
import type { TaskRecord } from '../state/task.ts'
import { updateReferee, updateTask, updateTaskPart } from '../state/updates.ts'

export const DEFAULT_REFEREE_SHARE = 0.03

/** CPU time that the referee may use even beyond its budget, so that small campaigns with short tasks are still checked. */
const MIN_ALLOWANCE: Milliseconds = 30_000
/** Minimum CPU time charged for one referee run, to cover its start-up cost. */
const MIN_CHARGE: Milliseconds = 500

/** How many tasks the referee may compute: a fixed share of the planned or actual number of replicas, whichever is larger. */
export function refereeBudget({ config, plan, referee }: CoordinatorState): number {
  const share = config.referee?.share ?? 0
  const replicas = Math.max(config.count * plan.expectedReplicas, referee.answers)
  return share === 0 ? 0 : Math.max(1, Math.floor(share * replicas))
}

/** The fraction of the referee's budget that is reserved for audits. Disputes may use the rest. */
export const AUDIT_BUDGET_FRACTION = 1 / 3
const MAX_AUDIT_PART = 1 / 2

/** Whether the referee's budget allows another audit. Audits keep their reserved share even if disputes used up the rest. */
export function canAffordAudit(state: CoordinatorState): boolean {
  const { computed, audits = 0, failures = 0 } = state.referee
  const budget = refereeBudget(state)
  const part = computed + failures < budget ? MAX_AUDIT_PART : AUDIT_BUDGET_FRACTION
  return audits + 1 <= part * budget
}

/** Whether the budget allows another dispute or failure. Whatever failures have used, it allows f+1 disputes: each exposes a liar. */
export function canAffordRun(state: CoordinatorState, purpose: 'dispute' | 'failure'): boolean {
  const { computed, audits = 0, failures = 0, confirmedFailures = 0 } = state.referee
  const budget = refereeBudget(state)
  if (budget > 0 && state.referee.cpuTime < MIN_ALLOWANCE) return true
  const used = computed + failures - audits
  const allowed = budget - Math.max(audits, Math.floor(AUDIT_BUDGET_FRACTION * budget))
  return (
    budget > 0 && (used < allowed || used - (purpose === 'failure' ? 0 : confirmedFailures) <= state.config.f)
  )
}

/** Whether the requester's machine has failed at the task, or at most tasks. Volunteers cannot influence this. */
export function isRefereeUnable({ referee }: CoordinatorState, task: TaskRecord): boolean {
  return task.review.hasRefereeFailed || (referee.failures ?? 0) > referee.computed
}

export function canRefereeRun(state: CoordinatorState, task: TaskRecord): boolean {
  return refereeBudget(state) > 0 && !isRefereeUnable(state, task)
}

/** Starts a run unless the referee is busy. */
export function startRefereeRun(ctx: StepContext, task: number): void {
  if (ctx.state.referee.running !== undefined) return
  updateReferee(ctx, { running: { task } })
  ctx.effects.push({ type: 'referee', task })
}

/** Records the end of the referee's current run. Returns false if the referee was not running this task. */
export function recordRefereeRun(ctx: StepContext, event: EventOf<'refereed'>): boolean {
  const { state } = ctx
  const { task: index, reference, cpuTime, failure } = event
  const { referee } = state
  const task = state.tasks[index]
  if (referee.running?.task !== index || task === undefined) return false
  updateReferee(ctx, { running: undefined, cpuTime: referee.cpuTime + Math.max(MIN_CHARGE, cpuTime) })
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

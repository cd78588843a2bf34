import type { Milliseconds } from '@askee/core'
import type { StepContext } from './context.ts'
import type { EventOf } from './events.ts'
import type { CoordinatorConfig, CoordinatorState } from './state.ts'
import type { RefereeRun } from './types.ts'

export const DEFAULT_REFEREE_SHARE = 0.03

/** CPU time that the referee may use even beyond its budget, so that small campaigns with short tasks are still checked. */
const MIN_ALLOWANCE: Milliseconds = 30_000
/** Minimum CPU time charged for one referee run, to cover its start-up cost. */
const MIN_CHARGE: Milliseconds = 500

/** The number of replicas that a task gets when all nodes agree. */
export function plannedReplicaCount({ f, adaptive, audited }: CoordinatorConfig): number {
  if (adaptive !== undefined) return 1
  return audited ? f + 1 : 2 * f + 1
}

/** How many tasks the referee may compute: a fixed share of the planned or actual number of replicas, whichever is larger. */
export function refereeBudget({ config, referee }: CoordinatorState): number {
  const share = config.referee?.share ?? 0
  const replicas = Math.max(config.count * plannedReplicaCount(config), referee.answers)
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

/** Whether the referee's budget allows another dispute. Even a small budget allows f+1 disputes, since each exposes a liar. */
function canAffordDispute(state: CoordinatorState): boolean {
  const { computed, audits = 0, failures = 0, shortRuns = 0 } = state.referee
  const budget = refereeBudget(state)
  const allowed = budget - Math.max(audits, Math.floor(AUDIT_BUDGET_FRACTION * budget))
  return budget > 0 && computed + failures - audits - shortRuns < Math.max(state.config.f + 1, allowed)
}

/** Plans a referee run that may use what is left of the CPU time in `MIN_ALLOWANCE`. Returns undefined if none is left. */
export function planTimeLimitedRun(state: CoordinatorState, task: number): RefereeRun | undefined {
  const timeLimit = Math.ceil(MIN_ALLOWANCE - state.referee.cpuTime)
  return refereeBudget(state) > 0 && timeLimit > 0 ? { task, timeLimit } : undefined
}

/** Plans a referee run to settle a dispute; undefined if the budget is used up or the referee failed at this task. */
export function planDisputeRun(state: CoordinatorState, task: number): RefereeRun | undefined {
  if (state.tasks[task]?.hasRefereeFailed) return undefined
  return canAffordDispute(state) ? { task } : planTimeLimitedRun(state, task)
}

/** Starts a run unless the referee is busy. */
export function startRefereeRun({ state, changes, effects }: StepContext, run: RefereeRun): void {
  if (state.referee.running !== undefined) return
  state.referee.running = run
  changes.add('campaign')
  effects.push({ type: 'referee', ...run })
}

/** Records the end of the referee's current run. Returns false if the referee was not running this task. */
export function recordRefereeRun({ state, changes }: StepContext, event: EventOf<'refereed'>): boolean {
  const { task: index, reference, cpuTime } = event
  const { referee } = state
  const { running } = referee
  const task = state.tasks[index]
  if (running?.task !== index || task === undefined) return false
  delete referee.running
  changes.add('campaign').add(`task/${index}`)
  if (reference !== null) {
    task.reference = reference
    referee.computed++
    if (running.timeLimit !== undefined) referee.shortRuns = (referee.shortRuns ?? 0) + 1
    state.slowestRight = Math.max(state.slowestRight ?? 0, cpuTime)
    referee.cpuTime += Math.max(MIN_CHARGE, cpuTime)
    return true
  }
  referee.cpuTime += running.timeLimit ?? Math.max(MIN_CHARGE, cpuTime)
  if (running.timeLimit === undefined) {
    task.hasRefereeFailed = true
    referee.failures = (referee.failures ?? 0) + 1
  }
  // A volunteer takes over an audit.
  task.needsAuditor = true
  if (task.audit === 'referee') task.audit = 'volunteer'
  return true
}

import type { Milliseconds } from '@askee/core'
import type { CoordinatorState } from './state.ts'
import type { TaskRecord } from './task.ts'

export const DEFAULT_REFEREE_SHARE = 0.03

/** CPU time that the referee may use even beyond its budget, so that small campaigns with short tasks are still checked. */
const MIN_ALLOWANCE: Milliseconds = 30_000

interface PurposeEntry {
  /** Why the referee runs the task, and what limits such runs. Both appear on the reference page. */
  readonly description: string
  readonly budget: string
  /** Whether the run is charged to the audits' part of the budget. */
  readonly isAudit: boolean
  /** Set if the run may start beside others of its campaign. */
  readonly isParallel?: true
  allows(state: CoordinatorState, task: TaskRecord): boolean
}

/** Every reason for which the referee runs a task. */
export const REFEREE_PURPOSES = {
  'random-audit': {
    description: "The researcher's secret has picked the result for the referee.",
    budget: 'A third of the budget is reserved. Up to half while some of the budget is left.',
    isAudit: true,
    allows: canAffordAudit,
  },
  'quick-first-answers': {
    description:
      "Before the referee's first run, a quorum answered within 3 s, or within 10 min while a straggler still runs.",
    budget: 'Once in a job.',
    isAudit: true,
    allows: (state) => state.referee.cpuTime === 0 && refereeBudget(state) > 0,
  },
  'missing-auditor': {
    description: 'A result needs a check that no volunteer can give.',
    budget: 'Unlimited.',
    isAudit: true,
    isParallel: true,
    allows: canRefereeRun,
  },
  dispute: {
    description: 'The answers differ.',
    budget: `What audits leave of the budget, but at least f+1 runs and ${MIN_ALLOWANCE / 1000} s of CPU time.`,
    isAudit: false,
    allows: (state, task) => !task.review.hasRefereeFailed && canAffordRun(state, 'dispute'),
  },
  'missing-quorum': {
    description: 'Excluding the liars has left too few volunteers.',
    budget: 'Shared with disputes.',
    isAudit: false,
    allows: (state, task) => canRefereeRun(state, task) && canAffordRun(state, 'dispute'),
  },
  'invented-answers': {
    description: 'Collusion is known, and all votes for a result were too quick.',
    budget: 'While there are more proven lies than runs other than audits and confirmed failures.',
    isAudit: false,
    allows: (state, task) => {
      const { computed, audits = 0, confirmedFailures = 0 } = state.referee
      return computed - audits - confirmedFailures < state.accusations.length && canRefereeRun(state, task)
    },
  },
  'failure-sample': {
    description: 'Volunteers report that the task fails.',
    budget: 'Shared with disputes.',
    isAudit: false,
    allows: (state, task) => isUntried(task) && canAffordRun(state, 'failure'),
  },
  'urgent-failure': {
    description:
      'Credible volunteers report a failure and the referee has not confirmed the last one, or a failing task would wait for hours.',
    budget: 'Once for each task.',
    isAudit: false,
    allows: (state, task) => isUntried(task) && refereeBudget(state) > 0,
  },
} as const satisfies Record<string, PurposeEntry>

export type RefereePurpose = keyof typeof REFEREE_PURPOSES

/** Whether the budget for this purpose allows a run of the task. */
export function mayUseReferee(state: CoordinatorState, task: TaskRecord, purpose: RefereePurpose): boolean {
  return REFEREE_PURPOSES[purpose].allows(state, task)
}

/** Whether a run must wait for the campaign's other runs. Without a purpose, it is one that cannot run in parallel. */
export function isRefereeBusy({ referee }: CoordinatorState, purpose?: RefereePurpose): boolean {
  const { running, parallel = [], slots = 1 } = referee
  if (running === undefined) return false
  return !(purpose && 'isParallel' in REFEREE_PURPOSES[purpose]) || 1 + parallel.length >= slots
}

/** Whether the referee was asked to run the task, and has not finished. */
export function isWithReferee({ referee }: CoordinatorState, task: number): boolean {
  return referee.running?.task === task || referee.parallel?.includes(task) === true
}

function isUntried({ reference, review }: TaskRecord): boolean {
  return reference === null && !review.hasRefereeFailed
}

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

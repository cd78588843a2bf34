/** Decides when reports of failures end a task (CMP-15). A report proves nothing by itself, because any node can send one. */

import { isVolunteerLimitCode } from '@askee/compute-protocol/failure-codes'
import type { NodeId } from '@askee/core'
import {
  describeFailure,
  drawnFailureLead,
  hasCredibleAnswer,
  hasCredibleFailure,
  isConfirmedByReferee,
  isFailureEstablished,
  isReportedFailing,
  summarizeTaskFailure,
  type TaskFailure,
} from '../../leases/failures.ts'
import { isLate } from '../../leases/lateness.ts'
import { isReconnecting } from '../../leases/outages.ts'
import {
  hasWaitedForVolunteers,
  isHandedBackOften,
  isPassedOnOften,
  lacksVolunteers,
  patienceFor,
} from '../../leases/patience.ts'
import type { StepContext } from '../../state/context.ts'
import { establishesClaim, quorumFor } from '../../state/credibility.ts'
import { isWithReferee, mayUseReferee, type RefereePurpose } from '../../state/referee-budget.ts'
import type { OpenTask } from '../../state/task.ts'
import { leasesByStage, leasesOf } from '../../state/votes.ts'
import {
  type ActionRunner,
  applyRules,
  createEvaluation,
  type Evaluation,
  type RuleList,
  type Verdict,
  waitFor,
} from './rule.ts'
import { judgeTask } from './task.ts'

/** The referee runs a task once the failures lead by this many of its random draws. */
const DRAWS_FOR_REFEREE = 4

interface FailureReports extends Evaluation {
  readonly failure: TaskFailure
  readonly reporters: readonly NodeId[]
  readonly isEstablished: boolean
  /** Whether the referee confirmed the last failure that it checked. */
  readonly isSampled: boolean
}

interface FailureEvaluation extends FailureReports {
  /** Why the referee should run the task, if its budget allows that. */
  readonly purpose: RefereePurpose | undefined
}

const FAILED = {
  kind: 'undecidable',
  reason: ({ failure }: FailureReports) => describeFailure(failure),
} as const

/** @internal The reference page lists these rules. */
export const FAILURE_RULES: RuleList<FailureEvaluation> = {
  title: 'Volunteers report a failure',
  rules: [
    {
      name: 'replicas-reconnect',
      description: 'After an outage, one of the replicas may be about to report a result.',
      when: ({ ctx, state, task }) => leasesOf(state, task).some((lease) => isReconnecting(ctx, lease)),
      outcome: waitFor('reconnection'),
    },
    {
      name: 'urgent-failure',
      description: `The failure is suspected, and checking it is urgent. It is suspected once it is established, leads by ${DRAWS_FOR_REFEREE} random draws, or lacks further volunteers.`,
      when: ({ purpose }) => purpose === 'urgent-failure',
      actions: [{ referee: 'urgent-failure' }],
    },
    {
      name: 'failure-sample',
      description:
        'Any other failure is suspected, unless a further sample would only delay the end of the job.',
      when: ({ state, purpose, isSampled, isEstablished }) =>
        purpose === 'failure-sample' && !(isSampled && isEstablished && state.open <= state.present.size),
      actions: [{ referee: 'failure-sample' }],
    },
    {
      name: 'failure-unchecked',
      description: 'The referee has the task, or should run it and has not confirmed the last failure.',
      when: ({ state, task, purpose, isSampled }) =>
        isWithReferee(state, task.index) || (purpose !== undefined && !isSampled),
      outcome: waitFor('referee'),
    },
    {
      name: 'failure-proven',
      description:
        'No credible volunteer has an answer. The referee failed in the same way, or credible volunteers or random draws have established the failure and no replica runs on time.',
      when: isProven,
      outcome: FAILED,
    },
    {
      name: 'result-awaits-check',
      description: 'A quorum agrees on a result, which only waits for the referee or a repetition.',
      when: awaitsCheck,
      outcome: waitFor('referee'),
    },
    {
      name: 'volunteers-exhausted',
      description: 'No more volunteers are expected, and one that reported the failure is still admitted.',
      when: ({ ctx, state, task, reporters }) =>
        reporters.some((id) => !state.nodes[id]?.isExpelled) && hasWaitedForVolunteers(ctx, task),
      outcome: FAILED,
    },
  ],
}

/** Applies the rules for reported failures, unless the campaign is held. Without `act`, nothing changes. */
export function judgeFailure(ctx: StepContext, task: OpenTask, act?: ActionRunner): Verdict | undefined {
  const { state } = ctx
  const failure = summarizeTaskFailure(task)
  if (failure === undefined || state.isHeld) return undefined
  const reports: FailureReports = {
    ...createEvaluation(ctx, task, leasesByStage(state, task)),
    failure,
    reporters: Object.keys(task.attempts.failures ?? {}) as NodeId[],
    isEstablished: isFailureEstablished(state, task),
    isSampled: state.referee.lastFailureReport === 'confirmed',
  }
  return applyRules(FAILURE_RULES, { ...reports, purpose: choosePurpose(reports) }, act)
}

function choosePurpose(reports: FailureReports): RefereePurpose | undefined {
  const { ctx, state, task, failure, reporters, isEstablished, isSampled } = reports
  if (isVolunteerLimitCode(failure.code) || !isSuspected(reports)) return undefined
  const isUrgent =
    (!isSampled && hasCredibleFailure(state, task)) ||
    (!isEstablished && wouldWaitTooLong(ctx, task, reporters))
  const purpose = isUrgent ? 'urgent-failure' : 'failure-sample'
  return mayUseReferee(state, task, purpose) ? purpose : undefined
}

function isSuspected({ ctx, state, task, failure, reporters, isEstablished }: FailureReports): boolean {
  if (isEstablished || task.stuckSince !== null || drawnFailureLead(state, task) >= DRAWS_FOR_REFEREE)
    return true
  // The referee may lack the time or memory that slow volunteers have, so it could confirm a false report of that.
  const isCrash = failure.cause === 'engine' || failure.cause === 'module'
  const isLikely = isCrash || isReportedFailing(state, task) || establishesClaim(state, reporters)
  return (isLikely || isPassedOnOften(task)) && lacksVolunteers(ctx, task)
}

function isProven({ ctx, state, task, stages, isEstablished }: FailureReports): boolean {
  // The machines that failed may be slower than one that has answered, or is about to.
  const isRunning = stages.live.some((lease) => !lease.isWaiting && !isLate(ctx, lease))
  return (isConfirmedByReferee(task) || (isEstablished && !isRunning)) && !hasCredibleAnswer(state, task)
}

function awaitsCheck(facts: Evaluation): boolean {
  const { ctx, state, task, leading } = facts
  if (!ctx.verification.arbiter.runsTasks || leading.length < quorumFor(state, task, leading)) return false
  const verdict = judgeTask(facts)
  return verdict.kind === 'waiting' && (verdict.on === 'referee' || verdict.on === 'repetition')
}

/** Whether the task would wait for hours although it probably fails, or for ever, because a refusal uses up no attempt. */
function wouldWaitTooLong(ctx: StepContext, task: OpenTask, reporters: readonly NodeId[]): boolean {
  const { referee, credit, nodes, config } = ctx.state
  if (task.stuckSince === null) return isHandedBackOften(task)
  // A false report thus costs a cheater an identity that has done real work.
  const hasStake = (id: NodeId): boolean =>
    credit[id] !== undefined &&
    !nodes[id]?.hasRefutedFailure &&
    !isVolunteerLimitCode(task.attempts.failures?.[id]?.code ?? '')
  const isPlausible = referee.lastFailureReport === 'confirmed' || reporters.some(hasStake)
  return isPlausible && patienceFor(ctx, task) > config.policy.misfitGrace
}

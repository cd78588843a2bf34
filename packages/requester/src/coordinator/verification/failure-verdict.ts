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
} from '../leases/failures.ts'
import { isLate } from '../leases/lateness.ts'
import { isReconnecting } from '../leases/outages.ts'
import {
  hasWaitedForVolunteers,
  isHandedBackOften,
  isPassedOnOften,
  lacksVolunteers,
  patienceFor,
} from '../leases/patience.ts'
import type { StepContext } from '../state/context.ts'
import { establishesClaim } from '../state/credibility.ts'
import type { OpenTask } from '../state/task.ts'
import { leasesByStage, leasesOf } from '../state/votes.ts'
import { markUndecidable } from './decision.ts'
import { canAffordRun, refereeBudget, startRefereeRun } from './referee.ts'

/** The referee runs a task once the failures lead by this many of its random draws. */
const DRAWS_FOR_REFEREE = 4

/** Ends a task whose failure is established, or asks the referee to run it. */
export function reviewFailures(ctx: StepContext, task: OpenTask): void {
  const failure = summarizeTaskFailure(task)
  if (failure === undefined || ctx.state.isHeld) return
  // After an outage, one of the task's replicas may be about to report a result.
  if (leasesOf(ctx.state, task).some((lease) => isReconnecting(ctx, lease))) return
  if (isFailureFinal(ctx, task, failure)) markUndecidable(ctx, task, describeFailure(failure))
}

function isFailureFinal(ctx: StepContext, task: OpenTask, { code, cause }: TaskFailure): boolean {
  const { state } = ctx
  const { referee } = state
  const isEstablished = isFailureEstablished(state, task)
  // The referee may lack the time or memory that slow volunteers have, so it could confirm a false report of that.
  const isCrash = cause === 'engine' || cause === 'module'
  const reporters = Object.keys(task.attempts.failures ?? {}) as NodeId[]
  const isLikely = isCrash || isReportedFailing(state, task) || establishesClaim(state, reporters)
  const isSuspected =
    isEstablished ||
    task.stuckSince !== null ||
    drawnFailureLead(state, task) >= DRAWS_FOR_REFEREE ||
    ((isLikely || isPassedOnOften(task)) && lacksVolunteers(ctx, task))
  const isSampled = referee.lastFailureReport === 'confirmed'
  // Beyond its budget, the referee checks credible failures until it has seen the program fail, and spares tasks a long wait.
  const isDue =
    (!isSampled && hasCredibleFailure(state, task)) ||
    (!isEstablished && wouldWaitTooLong(ctx, task, reporters))
  const isUntried = task.reference === null && !task.review.hasRefereeFailed
  const isAffordable = isDue ? refereeBudget(state) > 0 : canAffordRun(state, 'failure')
  const mayRun = isSuspected && isUntried && isAffordable && !isVolunteerLimitCode(code)
  // A further sample is not worth delaying the end of the campaign.
  if (mayRun && !(isSampled && isEstablished && state.open <= state.present.size))
    startRefereeRun(ctx, task.index)
  if (referee.running?.task === task.index || (mayRun && !isSampled)) return false
  // The machines that failed may be slower than one that has answered, or is about to.
  const isRunning = leasesByStage(state, task).live.some((lease) => !lease.isWaiting && !isLate(ctx, lease))
  if ((isConfirmedByReferee(task) || (isEstablished && !isRunning)) && !hasCredibleAnswer(state, task))
    return true
  return reporters.some((id) => !state.nodes[id]?.isExpelled) && hasWaitedForVolunteers(ctx, task)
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

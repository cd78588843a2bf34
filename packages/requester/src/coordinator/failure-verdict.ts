/** Decides when reports of failures end a task (CMP-15). A report proves nothing by itself, because any node can send one. */

import { type FailureCause, isVolunteerLimitCode } from '@askee/compute-protocol/failure-codes'
import type { Milliseconds, NodeId } from '@askee/core'
import type { StepContext } from './context.ts'
import { markUndecidable } from './decision.ts'
import {
  describeFailure,
  drawnFailureLead,
  hasCredibleFailure,
  isBeforeFirstResult,
  isConfirmedByReferee,
  isFailingByDraws,
  isReportedFailing,
  MAX_ATTEMPTS_PER_NODE,
  summarizeTaskFailure,
  type TaskFailure,
} from './failures.ts'
import { isInStalledQueue, isLate, isOverdue } from './lateness.ts'
import { MAX_RESERVATION } from './leases.ts'
import { isReconnecting } from './outages.ts'
import { mayReturn } from './pool.ts'
import { planFailureRun, startRefereeRun } from './referee.ts'
import type { CoordinatorState, LeaseRecord } from './state.ts'
import type { OpenTask } from './task.ts'
import { leasesOf } from './votes.ts'

/** The referee runs a task once the failures lead by this many of its random draws. */
const DRAWS_FOR_REFEREE = 4
/** It also does after this many replacements, because nodes that refuse or stall every task spoil the draws. */
const REPLACEMENTS_FOR_REFEREE = 12

/** Ends a task whose failure is established, or asks the referee to run it. */
export function reviewFailures(ctx: StepContext, task: OpenTask): void {
  const failure = summarizeTaskFailure(task)
  if (failure === undefined || ctx.state.isHeld || isReconnecting(ctx)) return
  if (isFailureEstablished(ctx, task, failure)) markUndecidable(ctx, task, describeFailure(failure))
}

function isFailureEstablished(ctx: StepContext, task: OpenTask, { code, cause }: TaskFailure): boolean {
  const { state, now } = ctx
  // The task may only lack more volunteers whose limits it fits. The answer may be invented, so the wait is limited.
  const mayFit = isVolunteerLimitCode(code) && leasesOf(state, task).some(({ stage }) => stage !== 'live')
  if (mayFit && now - (task.stuckSince ?? now) < MAX_RESERVATION) return false
  const isDelayed = isHeldUp(ctx, task, cause)
  if (isConfirmedByReferee(task) && !mayStillSucceed(ctx, task)) return true
  if (task.stuckSince === null && !isDelayed && drawnFailureLead(state, task) < DRAWS_FOR_REFEREE)
    return false
  const run = isVolunteerLimitCode(code) || task.reference !== null ? undefined : planFailureRun(state, task)
  if (run !== undefined) startRefereeRun(ctx, run)
  if (state.referee.running?.task === task.index) return false
  // Tasks queue for the referee until it has seen the program fail. It could not run them all.
  if (run !== undefined && state.referee.lastFailureReport !== 'confirmed') return false
  return isFailingByDraws(state, task) || hasWaitedForVolunteers(ctx, task)
}

/** Whether a volunteer's answer may yet be confirmed. The requester's machine may be slower than theirs. */
function mayStillSucceed(ctx: StepContext, task: OpenTask): boolean {
  const { state, now } = ctx
  const answers = leasesOf(state, task).filter(
    ({ stage, node }) => stage !== 'live' && !state.nodes[node]?.accused,
  )
  if (answers.some(({ stage }) => stage === 'asked')) return true
  if (answers.length === 0 || (isReportedFailing(state, task) && areReplicasLate(ctx, task))) return false
  // Reports of new identities must not outweigh the answer of a node with a record.
  if (!hasCredibleFailure(state, task) && answers.some(({ node }) => state.nodes[node]?.verified)) return true
  // A small pool runs out of attempts before it has passed the task on often.
  return !isPassedOnOften(task) && now - (task.stuckSince ?? now) < state.config.policy.misfitGrace
}

function isPassedOnOften({ replicas, wanted }: OpenTask): boolean {
  return replicas - wanted >= REPLACEMENTS_FOR_REFEREE
}

/** Whether volunteers will not decide the task soon: it has been passed on often, or it may well fail and its replicas are late. */
function isHeldUp(ctx: StepContext, task: OpenTask, cause: FailureCause): boolean {
  if (isPassedOnOften(task)) return true
  // The referee may lack the time or memory that slow volunteers have, so it could confirm a false report of that.
  const isCrash = cause === 'engine' || cause === 'module'
  const isLikely = hasCredibleFailure(ctx.state, task) || (isCrash && isBeforeFirstResult(ctx.state))
  return isLikely && areReplicasLate(ctx, task)
}

/** Whether each of the task's unfinished replicas is late, or waits behind late ones. */
function areReplicasLate(ctx: StepContext, task: OpenTask): boolean {
  const unfinished = leasesOf(ctx.state, task).filter(({ stage }) => stage === 'live')
  const isSlow = (lease: LeaseRecord): boolean => isLate(ctx, lease) || isInStalledQueue(ctx, lease)
  return unfinished.length > 0 && unfinished.every(isSlow)
}

/** Whether no volunteer has been eligible for the task during its grace period. */
function hasWaitedForVolunteers(ctx: StepContext, task: OpenTask): boolean {
  const { state, now } = ctx
  const { policy, f } = state.config
  const { tried, misfits, failures } = task.attempts
  const waited = now - (task.stuckSince ?? now)
  if (task.stuckSince === null || waited < policy.failureGrace) return false
  const reporters = Object.keys(failures ?? {}) as NodeId[]
  if (reporters.every((id) => state.nodes[id]?.isExpelled)) return false
  if (waited >= policy.absenceGrace) return !awaitsBetterWitness(ctx, task, waited)
  const leases = leasesOf(state, task).filter(
    (lease) => lease.stage !== 'live' || lease.away || !isOverdue(ctx, lease),
  )
  const isExhausted = (node: NodeId): boolean => (tried[node]?.failures ?? 0) >= MAX_ATTEMPTS_PER_NODE
  const exhausted = reporters.filter(isExhausted)
  if (leases.some(({ away }) => away) || (exhausted.length > 0 && areRefuted(state, exhausted))) return false
  // A majority of 2f+3 or more owners need not wait for the absent rest.
  const present = exhausted.flatMap((id) => (state.present.has(id) ? (state.nodes[id]?.operator ?? []) : []))
  const owners = new Set(present).size
  const tolerated = owners >= 2 * f + 3 ? owners - 1 : 0
  const awaited = state.absent
    .values()
    .filter((id) => mayReturn(ctx, id) && !isExhausted(id) && misfits[id] === undefined)
  if (!awaited.drop(tolerated).next().done) return false
  if (exhausted.length > 0 && leases.length === 0) return true
  if (waited < policy.misfitGrace) return false
  // Another volunteer may well succeed, and waiting for one costs nothing while other tasks run.
  return !state.leases
    .values()
    .some(({ stage, away, task: index }) => stage === 'live' && !away && index !== task.index)
}

/** Whether only nodes without a record have failed at the task, while a more credible one may return. */
function awaitsBetterWitness(ctx: StepContext, task: OpenTask, waited: Milliseconds): boolean {
  const { state } = ctx
  const failures = task.attempts.failures ?? {}
  const reporters = Object.keys(failures) as NodeId[]
  if (reporters.some((id) => state.nodes[id]?.verified)) return false
  // Progress is only a claim, so it is awaited for a limited time. A node that has answered can add nothing.
  const begun = leasesOf(state, task).filter(
    ({ progress, stage, away }) => progress && (stage === 'live' || away) && waited < MAX_RESERVATION,
  )
  const awaitsAll = areRefuted(state, reporters) && waited < MAX_RESERVATION
  const absent = [...state.absent].filter((id) => awaitsAll || state.nodes[id]?.verified)
  return [...absent, ...begun.map(({ node }) => node)].some((id) => mayReturn(ctx, id) && !(id in failures))
}

/** Whether the referee computed the last task that was reported as failing, and none of these nodes has a record since. */
function areRefuted({ referee, nodes }: CoordinatorState, reporters: readonly NodeId[]): boolean {
  return referee.lastFailureReport === 'refuted' && !reporters.some((id) => nodes[id]?.verified)
}

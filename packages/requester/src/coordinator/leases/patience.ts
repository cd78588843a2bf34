/** How long a task waits for volunteers, before the referee takes it over or it ends without a result. */

import { isVolunteerLimitCode } from '@askee/compute-protocol/failure-codes'
import type { Milliseconds, NodeId } from '@askee/core'
import type { StepContext } from '../state/context.ts'
import { isCredible } from '../state/credibility.ts'
import { canRefereeRun } from '../state/referee-budget.ts'
import type { LeaseRecord } from '../state/state.ts'
import type { FailureRecord, OpenTask } from '../state/task.ts'
import { MAX_RESERVATION } from '../state/timing.ts'
import { leasesByStage, leasesOf } from '../state/votes.ts'
import { isLagging, isLate } from './lateness.ts'
import {
  isEligibleForCampaign,
  isEligibleForTask,
  isRefusing,
  mayReturn,
  type NodeFilter,
  someNodeMatches,
} from './pool.ts'

/** Nodes could refuse or stall for ever. After this many replacements only a credible one is awaited, and after twice as many none. */
const MAX_REPLACEMENTS = 12

export function isPassedOnOften({ replicas, wanted }: OpenTask): boolean {
  return replicas - wanted >= MAX_REPLACEMENTS
}

/** Like `isPassedOnOften`, but without the replicas that failed. */
export function isHandedBackOften({ replicas, wanted, attempts }: OpenTask): boolean {
  return replicas - wanted - attempts.losses >= MAX_REPLACEMENTS
}

/**
 * Whether volunteers will not advance the task soon: none of its replicas is on time, and no timely node could take one. To
 * replace a late replica, the node must be credible, unless there is no referee to fall back on.
 */
export function lacksVolunteers(ctx: StepContext, task: OpenTask): boolean {
  const { state, now } = ctx
  const { live, asked } = leasesByStage(state, task)
  const isTimely = (lease: LeaseRecord): boolean =>
    !isLate(ctx, lease) &&
    !isLagging(ctx, lease.node) &&
    (!isPassedOnOften(task) || isCredible(state.nodes[lease.node]))
  const isCandidate: NodeFilter = (node) =>
    (isCredible(node) || (!isPassedOnOften(task) && (live.length === 0 || !canRefereeRun(state, task)))) &&
    !isRefusing(node) &&
    isEligibleForCampaign(state, node, now) &&
    isEligibleForTask(state, task, node.id) &&
    !isLagging(ctx, node.id)
  if (asked.some(({ isReplaced }) => !isReplaced) || live.some(isTimely)) return false
  return task.replicas - task.wanted >= 2 * MAX_REPLACEMENTS || !someNodeMatches(ctx, isCandidate)
}

/** Whether no connected volunteer has been able to take the task for as long as another is worth waiting for. */
export function hasWaitedForVolunteers(ctx: StepContext, task: OpenTask): boolean {
  const waited = ctx.now - (task.stuckSince ?? ctx.now)
  return waited >= ctx.state.config.policy.failureGrace && waited >= patienceFor(ctx, task)
}

/** The coordinator's only waits for giving up on a task. The likelier another volunteer is to succeed, the longer it waits. */
export function patienceFor(ctx: StepContext, task: OpenTask): Milliseconds {
  const { state } = ctx
  const { nodes, config, referee } = state
  const leases = leasesOf(state, task)
  const failures = Object.entries(task.attempts.failures ?? {}) as [NodeId, FailureRecord][]
  const hasFailed = failures.some(([, { code }]) => !isVolunteerLimitCode(code))
  const hasAnswer = leases.some(({ stage }) => stage !== 'live')
  const begun = leases.filter(({ away }) => away).map(({ node }) => node)
  const absent = [...state.absent].filter((id) => isEligibleForTask(state, task, id))
  const awaited = [...begun, ...absent].filter((id) => mayReturn(ctx, id))
  const isUnproven = failures.length > 0 && !failures.some(([id]) => isCredible(nodes[id]))
  const isRefuted = isUnproven && referee.lastFailureReport === 'refuted'
  // It only exceeds some volunteers' own limits, or a node that may return is a better witness than those that failed.
  if (failures.length > 0 && !hasFailed && hasAnswer) return MAX_RESERVATION
  if (isUnproven && awaited.some((id) => isRefuted || isCredible(nodes[id]) || begun.includes(id)))
    return MAX_RESERVATION
  if (isRefuted || awaited.length > 0) return config.policy.absenceGrace
  if (hasFailed && !hasAnswer) return config.policy.failureGrace
  // Waiting for a new volunteer costs nothing while other tasks run.
  const isBusy = state.leases
    .values()
    .some(({ stage, away, task: index }) => stage === 'live' && !away && index !== task.index)
  return isBusy ? config.policy.absenceGrace : config.policy.misfitGrace
}

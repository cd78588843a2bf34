import type { StepContext } from '../state/context.ts'
import {
  describeMissingEngine,
  excludedEngine,
  isEngineAllowed,
  meetsEnginePolicy,
} from '../state/engines.ts'
import type { CoordinatorState, NodeRecord } from '../state/state.ts'
import type { OpenTask } from '../state/task.ts'
import { updateCampaign, updateTask } from '../state/updates.ts'
import { countMissingReplicas, leasesByStage } from '../state/votes.ts'
import { isOverdue } from './lateness.ts'
import { countNodes, isEligibleForCampaign, isEligibleForTask, someNodeMatches } from './pool.ts'
import { countVolunteers, describeVolunteerCounts, engineSharedByVolunteers } from './volunteers.ts'

/** Whether some task has no eligible node, so that the campaign needs more volunteers. */
export function hasTaskWithoutVolunteers({ stuckSince, active, tasks }: CoordinatorState): boolean {
  if (stuckSince !== null) return true
  for (const index in active) if ((tasks[Number(index)] as OpenTask).stuckSince !== null) return true
  return false
}

/** Sets `task.stuckSince` to the time since which no node can take a replica that the task needs; null if not stuck. */
export function trackStuckTask(ctx: StepContext, task: OpenTask): void {
  const { state, now } = ctx
  const barred = excludedEngine(state, task)
  const couldHelp = (node: NodeRecord): boolean =>
    isEligibleForCampaign(state, node, now) &&
    isEngineAllowed(node, barred) &&
    isEligibleForTask(state, task, node.id)
  const { live, asked, away } = leasesByStage(state, task)
  // An absent node's replica counts as present for days, which must not keep a failure from being checked.
  const hasAllReplicas =
    countMissingReplicas(state, task) <= 0 && (task.attempts.failures === null || away.length === 0)
  const awaitsReferee = ctx.verification.arbiter.runsTasks && live.length === 0 && hasAllReplicas
  const isRunning = live.some((lease) => task.attempts.failures === null || !isOverdue(ctx, lease))
  const hasNoCandidate =
    !isRunning && asked.length === 0 && !awaitsReferee && !someNodeMatches(ctx, couldHelp)
  const since = hasNoCandidate ? (task.stuckSince ?? now) : null
  if (since !== task.stuckSince) updateTask(ctx, task, { stuckSince: since })
}

/** Sets `state.stuckSince` to the time since which no node can take the unassigned tasks, or to null if nothing is stuck. */
export function trackUnassignedTasks(ctx: StepContext): void {
  const { state, now } = ctx
  const isWaiting = state.nextFresh < state.config.count && countNodes(state) > 0
  const potential = isWaiting
    ? Object.values(state.nodes).filter((node) => isEligibleForCampaign(state, node, now))
    : []
  const hasNoCandidate = isWaiting && (potential.length === 0 || !meetsEnginePolicy(state.config, potential))
  const since = hasNoCandidate ? (state.stuckSince ?? now) : null
  if (since !== state.stuckSince) updateCampaign(ctx, { stuckSince: since })
}

/** Describes what kind of volunteer the task is waiting for. Returns null if the task does not lack volunteers. */
export function describeVolunteerShortage(ctx: StepContext, task: OpenTask): string | null {
  const { state, now } = ctx
  const { config } = state
  const isFresh = task.index >= state.nextFresh
  if ((isFresh ? state.stuckSince : task.stuckSince) === null) return null
  const barred = isFresh ? null : excludedEngine(state, task)
  const engine = config.engines === 'diverse' ? (barred ?? engineSharedByVolunteers(state, now)) : null
  const cause =
    engine === null
      ? 'no eligible computer is left'
      : `${describeMissingEngine(engine)}, and no eligible computer with another one came or is left`
  const { committed, asked, revealed } = leasesByStage(state, task)
  const answered = committed.length + asked.length + revealed.length
  const answers = `${answered} of ${task.wanted} replicas have an answer, ${config.f + 1} equal ${config.f === 0 ? 'one is' : 'ones are'} needed`
  return `${cause}: ${answers}; ${describeVolunteerCounts(countVolunteers(state, now))}`
}

import type { Milliseconds } from '@askee/core'
import { isLate, usualTime } from '../leases/lateness.ts'
import { isReconnecting } from '../leases/outages.ts'
import { hasWaitedForVolunteers, isPassedOnOften, lacksVolunteers } from '../leases/patience.ts'
import { maxReplicas, releaseLastReplica, requestReplicas } from '../leases/replicas.ts'
import { hasAvailableNode, requestReveal } from '../leases/reveals.ts'
import type { StepContext } from '../state/context.ts'
import { hasOwnVote, isResultInDoubt, quorumFor } from '../state/credibility.ts'
import { describeConflictingQuorums, describeMissingEngine, meetsEnginePolicy } from '../state/engines.ts'
import type { CoordinatorState, LeaseRecord } from '../state/state.ts'
import type { OpenTask } from '../state/task.ts'
import { MAX_HOLD, MIN_LATENESS } from '../state/timing.ts'
import type { RefereeResult } from '../state/types.ts'
import { updateTask, updateTaskPart } from '../state/updates.ts'
import {
  countMissingReplicas,
  groupVotes,
  isSameVote,
  type Leases,
  type LeasesByStage,
  leasesByStage,
  longestTimeToCommit,
  outstandingLeases,
  startOf,
} from '../state/votes.ts'
import { auditByReferee, decideAudit, isSuspiciouslyFast } from './audits.ts'
import { tallyCredibleVotes } from './backlog.ts'
import { startDispute } from './disputes.ts'
import { probeVoters } from './probes.ts'
import { canAffordRun, canRefereeRun, isRefereeUnable, refereeBudget, startRefereeRun } from './referee.ts'
import { recordCollusion } from './review.ts'

/** Only tasks that take at least this long are disputed by comparing execution traces. Rerunning a shorter task is cheaper. */
const MIN_BISECTED: Milliseconds = 30_000

export type RefereedTaskAction =
  | { readonly kind: 'accepted'; readonly winners: readonly LeaseRecord[] }
  | { readonly kind: 'undecidable'; readonly reason: string }
  /** All results so far are equal, but there are fewer than f+1. */
  | { readonly kind: 'no-quorum' }
  | { readonly kind: 'waiting' }

const WAITING = { kind: 'waiting' } as const

/** An open task with its leases as they were when its evaluation began. */
interface Evaluation {
  readonly task: OpenTask
  readonly stages: LeasesByStage
}

/**
 * Decides the next step for a task in a campaign with a referee. If results differ, the referee runs the task, or
 * more volunteers do once its budget is used up. If f+1 results are equal, they are accepted, unless the task is chosen for an audit or the voters are
 * under suspicion.
 */
export function nextRefereedTaskAction(
  ctx: StepContext,
  task: OpenTask,
  stages: LeasesByStage,
): RefereedTaskAction {
  const { config, plan, referee } = ctx.state
  const open = { task, stages }
  const [leading = [], second = []] = groupVotes(stages.revealed)
  // Only the requester sees a revealed answer, and its node can no longer withdraw it.
  const isEager =
    !plan.awaitsStragglers ||
    task.replication.kind !== 'quorum' ||
    stages.revealed.length > 0 ||
    task.review.isDrawnEarly ||
    task.wanted <= config.f ||
    hasOwnVote(ctx.state, task, stages.committed)
  if (isEager) for (const lease of stages.committed) requestReveal(ctx, lease)
  recordFailedAudit(ctx, open, leading)
  if (task.reference !== null) return followReference(ctx, open, task.reference)
  if (referee.running?.task === task.index || task.dispute.kind === 'running') return WAITING
  if (task.replication.kind === 'held') endHold(ctx, open)
  if (second.length > 0) return settleDispute(ctx, open, leading, second)
  const hasQuorum = leading.length > config.f || isDecidedByOwnVote(ctx, open)
  if (hasQuorum && meetsEnginePolicy(config, leading)) return confirm(ctx, open, leading)
  if (task.stuckSince !== null && leading.length > 0 && canRefereeRun(ctx.state, task)) {
    // An own machine that has to prove itself may be the only one, and excluding the liars may have left too few volunteers.
    if (leading.some(({ node }) => ctx.state.nodes[node]?.isOwn)) auditByReferee(ctx, task)
    else if (ctx.state.accusations.length > 0 && canAffordRun(ctx.state, 'dispute'))
      startRefereeRun(ctx, task.index)
  }
  return { kind: 'no-quorum' }
}

/** Whether an own node's vote replaces the quorum. Replicas that were planned beside it may finish, so that they earn credit. */
function isDecidedByOwnVote(ctx: StepContext, { task, stages }: Evaluation): boolean {
  if (!hasOwnVote(ctx.state, task, stages.revealed)) return false
  if (task.wanted <= ctx.state.config.f || task.needsAuditor) return true
  return outstandingLeases(stages).every((lease) => lease.stage === 'live' && isLate(ctx, lease))
}

/** Returns the task's votes if they lack nothing but a random audit. Used when a campaign ends early. */
export function findUnanimousQuorum(state: CoordinatorState, task: OpenTask): LeaseRecord[] | undefined {
  const [votes, other] = groupVotes(leasesByStage(state, task).revealed)
  if (votes === undefined || other !== undefined || task.reference !== null) return undefined
  const isEnough = votes.length >= quorumFor(state, task, votes) && meetsEnginePolicy(state.config, votes)
  return isEnough && !isResultInDoubt(state, task, votes) ? votes : undefined
}

/** Marks a task whose audit or spot check contradicted the earlier answers. Such tasks raise the bound on wrong results. */
function recordFailedAudit(ctx: StepContext, { task, stages }: Evaluation, leading: Leases): void {
  const { audit, isSpotChecked, hasFailedAudit } = task.review
  const isAudited = isSpotChecked || audit === 'referee' || audit === 'volunteer'
  if (!isAudited || hasFailedAudit) return
  const expected = task.reference?.vote ?? leading[0]?.vote ?? null
  if (stages.revealed.every(({ vote }) => isSameVote(vote, expected))) return
  updateTaskPart(ctx, task, 'review', { hasFailedAudit: true })
}

/** Releases a task's last replica once another has answered, or has shown that the task is long. */
function endHold(ctx: StepContext, { task, stages }: Evaluation): void {
  const hold = Math.min(MAX_HOLD, usualTime(ctx.state))
  const isLong = stages.live.some((lease) => !lease.isWaiting && ctx.now - startOf(lease) >= hold)
  if (stages.revealed.length === 0 && !isLong) return
  // A node that was away has seen who replaced it, so their answers are not independent.
  if (!isLong && task.leases.length > task.wanted) updateTask(ctx, task, { needsAuditor: true })
  releaseLastReplica(ctx, task)
}

/** Accepts the referee's result. A diverse campaign first needs the same result from a node with another engine. */
function followReference(ctx: StepContext, open: Evaluation, reference: RefereeResult): RefereedTaskAction {
  const { config } = ctx.state
  const { revealed } = open.stages
  // An audit needs an answer to compare with.
  if (open.task.review.isDrawnEarly && revealed.length === 0 && outstandingLeases(open.stages).length > 0) {
    requestReplicas(ctx, open.task, 0)
    return WAITING
  }
  const winners = revealed.filter(({ vote }) => isSameVote(vote, reference.vote))
  if (meetsEnginePolicy(config, [...winners, reference])) return { kind: 'accepted', winners }
  const [others = []] = groupVotes(revealed.filter(({ engine }) => engine !== reference.engine))
  if (others.length > config.f)
    return { kind: 'undecidable', reason: describeConflictingQuorums([reference], others) }
  if (addReplica(ctx, open)) return WAITING
  const reason = `${describeMissingEngine(reference.engine)} that agrees: none did among ${revealed.length} replicas`
  return { kind: 'undecidable', reason }
}

function settleDispute(
  ctx: StepContext,
  open: Evaluation,
  leading: Leases,
  second: Leases,
): RefereedTaskAction {
  const { state } = ctx
  const { config } = state
  const { task, stages } = open
  // Bisection costs the requester one step and yields a proof for others, but both volunteers compute the task again.
  const prefersBisection = state.plan.prefersBisection || longestTimeToCommit(stages.revealed) >= MIN_BISECTED
  if (prefersBisection && refereeBudget(state) > 0 && startDispute(ctx, task, stages.revealed)) return WAITING
  const mayRun = !task.review.hasRefereeFailed && canAffordRun(state, 'dispute')
  const isDelegated = state.referee.isOverloaded && (!mayRun || state.referee.running !== undefined)
  const byVolunteers = isDelegated ? settleByVolunteers(ctx, open) : undefined
  if (byVolunteers !== undefined) return byVolunteers
  if (mayRun) {
    startRefereeRun(ctx, task.index)
    return WAITING
  }
  // Colluders can exhaust the budget, so a bare majority is not enough then. They cannot make the requester's machine fail.
  // If no more votes will come, 2f+1 honest volunteers must prevail over f liars. Refusals never lower the margin.
  const isFinal = refereeBudget(state) === 0 && hasWaitedForVolunteers(ctx, task)
  const margin = isRefereeUnable(state, task) ? 1 : isFinal ? Math.max(2, config.f + 1) : config.f + 2
  const isClear = leading.length > config.f && leading.length - second.length >= margin
  if (isClear && meetsEnginePolicy(config, leading)) return { kind: 'accepted', winners: leading }
  return seekAnotherOpinion(ctx, open, `${stages.revealed.length} answers do not all agree`)
}

/**
 * Has one more volunteer compute the task, chosen at random. What no volunteer can check goes to the referee, whatever its budget.
 * @param problem why the task is undecidable if that is impossible too
 */
function seekAnotherOpinion(
  ctx: StepContext,
  { task, stages }: Evaluation,
  problem: string,
): RefereedTaskAction {
  if (!task.needsAuditor) updateTask(ctx, task, { needsAuditor: true })
  const isFull = stages.revealed.length >= maxReplicas(ctx)
  const isLacking = isFull || lacksVolunteers(ctx, task)
  // Volunteers may return after an outage, but the referee finishes a short task sooner.
  const isQuick = canRefereeRun(ctx.state, task) && usualTime(ctx.state) <= MIN_LATENESS
  if (isLacking && !isQuick && isReconnecting(ctx) && ctx.state.absent.size > 0) return WAITING
  if (isLacking && canRefereeRun(ctx.state, task)) {
    // The referee runs one task at a time, so a volunteer may well be sooner.
    if (ctx.state.referee.running !== undefined && !isFull) addReplica(ctx, { task, stages })
    auditByReferee(ctx, task)
  } else if (isFull || (isLacking && (isPassedOnOften(task) || hasWaitedForVolunteers(ctx, task)))) {
    const cause = isRefereeUnable(ctx.state, task)
      ? 'this computer could not run the task'
      : "the referee's budget is used up (--referee-budget)"
    return { kind: 'undecidable', reason: `${problem}, and ${cause}` }
  } else addReplica(ctx, { task, stages })
  return WAITING
}

/**
 * Settles a dispute that the referee has no time for. The voters are probed first, which ends the dispute if one side invents
 * its results. Otherwise auditors are added until one result has a clear lead. Returns undefined if the task has too many
 * replicas for that.
 */
function settleByVolunteers(ctx: StepContext, open: Evaluation): RefereedTaskAction | undefined {
  const { task, stages } = open
  const isProbing = probeVoters(ctx, stages.revealed)
  const { winners, missing } = tallyCredibleVotes(ctx.state, stages.revealed)
  if (isProbing) return WAITING
  if (missing === 0) {
    const outvoted = stages.revealed.filter((lease) => !winners.includes(lease))
    if (groupVotes(outvoted).some(({ length }) => length > 1)) recordCollusion(ctx)
    return { kind: 'accepted', winners }
  }
  const wanted = stages.revealed.length + missing
  if (wanted > maxReplicas(ctx) || task.stuckSince !== null) return undefined
  updateTask(ctx, task, { needsAuditor: true })
  requestReplicas(ctx, task, wanted)
  return WAITING
}

/** Accepts f+1 equal results, after waiting for the remaining replicas and for any audit. */
function confirm(ctx: StepContext, open: Evaluation, votes: readonly LeaseRecord[]): RefereedTaskAction {
  const { state } = ctx
  const { task } = open
  if (awaitsReplicas(ctx, open)) return WAITING
  if (state.referee.running !== undefined && isSuspiciouslyFast(state, task, votes)) return WAITING
  decideAudit(ctx, task, votes)
  if (state.referee.running?.task === task.index) return WAITING
  const isInDoubt = isResultInDoubt(state, task, votes)
  if (isInDoubt && !task.needsAuditor) updateTaskPart(ctx, task, 'review', { isRecomputed: true })
  if (isInDoubt)
    return seekAnotherOpinion(
      ctx,
      open,
      'the volunteers that agree are not credible enough (askee volunteers)',
    )
  // An auditor that ran beside the replicas does not replace one of them.
  const hasAllVotes = !task.review.isDrawnEarly || votes.length > quorumFor(state, task, votes)
  const isAudited = hasAllVotes && votes.some(({ isAuditor }) => isAuditor)
  // Without a referee, a random audit may be impossible. The bound on wrong results counts only those that were done.
  const isImpossible = (): boolean =>
    !canRefereeRun(state, task) && (votes.length >= maxReplicas(ctx) || lacksVolunteers(ctx, task))
  if (!task.needsAuditor || isAudited || isImpossible()) return { kind: 'accepted', winners: votes }
  return seekAnotherOpinion(ctx, open, 'no volunteer audited the result')
}

/**
 * Whether to wait briefly for the remaining replicas after f+1 have agreed. If a replica disagrees after the wait has ended,
 * the task is reopened.
 */
function awaitsReplicas(ctx: StepContext, { task, stages }: Evaluation): boolean {
  const { state, now } = ctx
  const { stragglerFloor, stragglerFactor } = state.config.policy
  if ([...stages.committed, ...stages.asked].some(({ askedAt }) => now - askedAt < stragglerFloor))
    return true
  if (task.replication.kind !== 'released' || !state.plan.awaitsStragglers || task.review.audit !== 'undrawn')
    return false
  if (countMissingReplicas(state, task) > 0) {
    requestReplicas(ctx, task, 0)
    return hasAvailableNode(ctx, task)
  }
  const timeout = Math.max(stragglerFloor, stragglerFactor * longestTimeToCommit(stages.revealed))
  return stages.live.some((lease) => now - startOf(lease) < timeout)
}

/** Requests one more replica unless one is outstanding. Returns false if the task has exceeded its replica limit. */
function addReplica(ctx: StepContext, { task, stages }: Evaluation): boolean {
  const isWaiting = outstandingLeases(stages).length > 0
  requestReplicas(ctx, task, isWaiting ? 0 : stages.revealed.length + 1)
  return task.wanted <= maxReplicas(ctx)
}

import type { Milliseconds, NodeId } from '@askee/core'
import { decideAudit, isSuspiciouslyFast, mustRecomputeResult } from './audits.ts'
import { tallyCredibleVotes } from './backlog.ts'
import { keepsWaitingLeases } from './buffers.ts'
import type { StepContext } from './context.ts'
import { startDispute } from './disputes.ts'
import { describeConflictingQuorums, describeMissingEngine, meetsEnginePolicy } from './engines.ts'
import { MAX_ATTEMPTS_PER_NODE } from './failures.ts'
import { hasStalled, isInMovingQueue, isLagging, isLate } from './lateness.ts'
import { areAllReadmitted } from './notices.ts'
import { hasOwnVote } from './own-nodes.ts'
import {
  isEligibleForCampaign,
  isEligibleForTask,
  mayReturn,
  type NodeFilter,
  someNodeMatches,
} from './pool.ts'
import { probeVoters } from './probes.ts'
import { planDisputeRun, planTimeLimitedRun, refereeBudget, startRefereeRun } from './referee.ts'
import { maxReplicas, requestReplicas } from './replicas.ts'
import { hasAvailableNode, requestReveal } from './reveals.ts'
import { recordCollusion } from './review.ts'
import type { CoordinatorState, LeaseRecord, NodeRecord } from './state.ts'
import type { OpenTask } from './task.ts'
import type { RefereeResult, RefereeRun } from './types.ts'
import { updateLease, updateTask, updateTaskPart } from './updates.ts'
import {
  countMissingReplicas,
  groupVotes,
  isSameVote,
  type Leases,
  type LeasesByStage,
  leasesByStage,
  leasesOf,
  longestTimeToCommit,
  outstandingLeases,
  startOf,
} from './votes.ts'

/**
 * How long a task's last replica may be held back until another replica has a result. The delay is limited because a long task
 * needs f+1 running replicas to agree on its checkpoints.
 */
export const MAX_HOLD: Milliseconds = 600_000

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
 * Decides the next step for a task in a campaign with a referee. If results differ, the referee runs the task, provided that
 * its budget allows this. If f+1 results are equal, they are accepted, unless the task is chosen for an audit or the voters are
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
    hasOwnVote(ctx.state, stages.committed)
  if (isEager) for (const lease of stages.committed) requestReveal(ctx, lease)
  recordFailedAudit(ctx, open, leading)
  if (task.reference !== null) return followReference(ctx, open, task.reference)
  if (referee.running?.task === task.index || task.dispute.kind === 'running') return WAITING
  releaseLastReplica(ctx, open)
  if (second.length > 0) return settleDispute(ctx, open, leading, second)
  const hasQuorum = leading.length > config.f || isDecidedByOwnVote(ctx, open)
  if (hasQuorum && meetsEnginePolicy(config, leading)) return confirm(ctx, open, leading)
  // Excluding the liars may have left too few volunteers.
  const isShorthanded = task.stuckSince !== null && leading.length > 0 && ctx.state.accusations.length > 0
  const run = isShorthanded ? planTimeLimitedRun(ctx.state, task.index) : undefined
  if (run !== undefined) startRefereeRun(ctx, run)
  return { kind: 'no-quorum' }
}

/** Whether an own node's vote replaces the quorum. Replicas that were planned beside it may finish, so that they earn credit. */
function isDecidedByOwnVote(ctx: StepContext, { task, stages }: Evaluation): boolean {
  if (!hasOwnVote(ctx.state, stages.revealed)) return false
  if (task.wanted <= ctx.state.config.f || task.needsAuditor) return true
  return outstandingLeases(stages).every((lease) => lease.stage === 'live' && isLate(ctx, lease))
}

/** The number of equal votes that decide a task. */
function quorumFor(state: CoordinatorState, votes: Leases): number {
  return hasOwnVote(state, votes) ? 1 : state.config.f + 1
}

/** Returns the task's votes if all are equal and there are enough to accept the result. Used when a campaign ends early. */
export function findUnanimousQuorum(state: CoordinatorState, task: OpenTask): LeaseRecord[] | undefined {
  const [votes, other] = groupVotes(leasesByStage(state, task).revealed)
  if (votes === undefined || other !== undefined || task.reference !== null) return undefined
  if (areAllReadmitted(state.nodes, votes)) return undefined
  // A reopened result keeps its smaller quorum, unless that rested on an own node. Another result never inherits it.
  const { delivered, review } = task
  const isUnchanged =
    delivered !== null && !review.isOwnDraw && isSameVote(votes[0]?.vote ?? null, delivered.vote)
  const needed = Math.min(
    quorumFor(state, votes),
    isUnchanged ? delivered.witnesses : Number.POSITIVE_INFINITY,
  )
  return votes.length >= needed && meetsEnginePolicy(state.config, votes) ? votes : undefined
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

function releaseLastReplica(ctx: StepContext, { task, stages }: Evaluation): void {
  if (task.replication.kind !== 'held') return
  const isLong = stages.live.some((lease) => !lease.isWaiting && ctx.now - startOf(lease) >= MAX_HOLD)
  if (stages.revealed.length === 0 && !isLong) return
  updateTask(ctx, task, { replication: { kind: 'released' } })
  // A node that was away has seen who replaced it, so their answers are not independent.
  if (!isLong && task.leases.length > task.wanted) updateTask(ctx, task, { needsAuditor: true })
  requestReplicas(ctx, task, task.wanted + 1)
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
  const run = planDisputeRun(state, task.index)
  const isDelegated = state.referee.isOverloaded && (run === undefined || state.referee.running !== undefined)
  const byVolunteers = isDelegated ? settleByVolunteers(ctx, open) : undefined
  if (byVolunteers !== undefined) return byVolunteers
  if (run !== undefined) return awaitRefereeRun(ctx, run)
  // Colluders can exhaust the budget, so a bare majority is not enough then. They cannot make the requester's machine fail.
  const isUnable = task.review.hasRefereeFailed || (state.referee.failures ?? 0) > state.referee.computed
  const isFinal = !mayGetMoreVotes(ctx, open)
  // If no more votes will come, 2f+1 honest volunteers must prevail over f liars.
  const margin = isUnable ? 1 : isFinal ? Math.max(2, config.f + 1) : config.f + 2
  const isClear = leading.length > config.f && leading.length - second.length >= margin
  if (isClear && meetsEnginePolicy(config, leading)) return { kind: 'accepted', winners: leading }
  requireAuditor(ctx, open)
  if (!isFinal && addReplica(ctx, open)) return WAITING
  const cause = isUnable
    ? 'this computer could not run the task'
    : "the referee's budget is used up (--referee-budget)"
  return { kind: 'undecidable', reason: `${stages.revealed.length} answers do not all agree, and ${cause}` }
}

/** Whether a disputed task is worth waiting for. Once its draws are used up, only a node with a record is awaited. */
function mayGetMoreVotes(ctx: StepContext, { task, stages }: Evaluation): boolean {
  const { state, now } = ctx
  const { misfitGrace, absenceGrace } = state.config.policy
  // Colluders that stay online must not win while the honest majority is asleep. A tab has no buffer, and does not return.
  const isAwaited = (id: NodeId): boolean =>
    Boolean(state.nodes[id]?.verified) &&
    keepsWaitingLeases(state.nodes[id]) &&
    mayReturn(ctx, id) &&
    isEligibleForTask(state, task, id)
  if (task.stuckSince !== null)
    return now - task.stuckSince < (state.absent.values().some(isAwaited) ? absenceGrace : misfitGrace)
  // Honest volunteers leave too, and giving up costs a result, so a dispute gets more draws than an audit.
  if (hasDrawsLeft(ctx, task, 1) || outstandingLeases(stages).length > 0) return true
  return someNodeMatches(ctx, (node) => Boolean(node.verified) && isCandidate(ctx, task, node))
}

function isCandidate({ state, now }: StepContext, task: OpenTask, node: NodeRecord): boolean {
  return isEligibleForCampaign(state, node, now) && isEligibleForTask(state, task, node.id)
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
  requireAuditor(ctx, open)
  requestReplicas(ctx, task, wanted)
  return WAITING
}

/** Accepts f+1 equal results, after waiting for the remaining replicas and for any audit. */
function confirm(ctx: StepContext, open: Evaluation, votes: readonly LeaseRecord[]): RefereedTaskAction {
  const { state } = ctx
  const { task, stages } = open
  if (awaitsReplicas(ctx, open)) return WAITING
  if (state.referee.running !== undefined && isSuspiciouslyFast(state, task, votes)) return WAITING
  decideAudit(ctx, task, votes)
  if (state.referee.running?.task === task.index) return WAITING
  if (!task.needsAuditor && mustRecomputeResult(state, votes)) {
    updateTaskPart(ctx, task, 'review', { isRecomputed: true })
    requireAuditor(ctx, open)
  }
  // A small campaign has too few audits to expose the rest of a conspiracy, so short tasks go to the referee.
  const isSmall = refereeBudget(state) <= state.config.f + 1
  const short =
    task.review.isRecomputed &&
    state.referee.hasConspiracy &&
    isSmall &&
    planTimeLimitedRun(state, task.index)
  if (short) return awaitRefereeRun(ctx, short)
  const accepted = { kind: 'accepted', winners: votes } as const
  // An auditor that ran beside the replicas does not replace one of them.
  const hasAllVotes = !task.review.isDrawnEarly || votes.length > quorumFor(state, votes)
  const isAudited =
    hasAllVotes && votes.some(({ isAuditor }) => isAuditor) && !mustRecomputeResult(state, votes)
  if (!task.needsAuditor || isAudited) return accepted
  if (stages.committed.length + stages.asked.length > 0) return WAITING
  const isEnding = state.nextFresh === state.config.count
  // A queued audit gets a backup only for an idle node. Otherwise long queues would make ever more audits.
  const isStalled = (lease: LeaseRecord): boolean =>
    isEnding && isLate(ctx, lease) && !isInMovingQueue(ctx, lease)
  if (stages.live.some((lease) => !lease.isReplaced && !isStalled(lease))) {
    requestReplicas(ctx, task, 0)
    return WAITING
  }
  for (const lease of stages.live) if (!lease.isReplaced) updateLease(ctx, lease, { isReplaced: true })
  // Each auditor that hands the task back delays it, so the referee takes a short task after a few attempts.
  const isDelayed = task.replicas - task.leases.length >= MAX_ATTEMPTS_PER_NODE
  const takeover = isDelayed && state.referee.running === undefined && planTimeLimitedRun(state, task.index)
  if (takeover) return awaitRefereeRun(ctx, takeover)
  // A random audit is not worth waiting behind a late replica. The bound counts only the audits that were done.
  const isOptional = isEnding && !task.review.isRecomputed && !mustRecomputeResult(state, votes)
  // A required audit waits for a node that is behind, unless that node has stalled.
  const isBlocked: NodeFilter = ({ id, inFlight, window, isBehind }) =>
    isOptional
      ? isBehind === true || (inFlight > window && isLagging(ctx, id))
      : isEnding && isBehind === true && hasStalled(ctx, id)
  const hasCandidate = someNodeMatches(ctx, (node) => isCandidate(ctx, task, node) && !isBlocked(node))
  const wanted = votes.length + 1
  if (hasCandidate && wanted <= maxReplicas(ctx) && hasDrawsLeft(ctx, task, MAX_ATTEMPTS_PER_NODE)) {
    requestReplicas(ctx, task, wanted)
    return WAITING
  }
  // Every volunteer has had the task.
  const isUnsupported = areAllReadmitted(state.nodes, votes)
  const run = (task.review.isRecomputed || isUnsupported) && planDisputeRun(state, task.index)
  if (run) return awaitRefereeRun(ctx, run)
  const reason =
    'a project that you follow has quarantined all volunteers that computed it (askee trust notices)'
  return isUnsupported ? { kind: 'undecidable', reason } : accepted
}

/**
 * Whether to draw another auditor. The only candidates may refuse every lease, or stall under ever new identities. Leases that
 * were lost before the audit do not count, or it would queue for the referee.
 * @param stallCost how many refusals a late or absent auditor counts as
 */
function hasDrawsLeft(ctx: StepContext, task: OpenTask, stallCost: number): boolean {
  const { missedDraws = 0, failedDraws = 0 } = task.attempts
  const stalled = leasesOf(ctx.state, task).filter((one) => one.isAuditor && (one.away || one.isReplaced))
  return missedDraws + failedDraws + stallCost * stalled.length < MAX_ATTEMPTS_PER_NODE * maxReplicas(ctx)
}

function awaitRefereeRun(ctx: StepContext, run: RefereeRun): RefereedTaskAction {
  startRefereeRun(ctx, run)
  return WAITING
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

function requireAuditor(ctx: StepContext, { task }: Evaluation): void {
  if (task.needsAuditor) return
  updateTask(ctx, task, { needsAuditor: true })
}

/** Requests one more replica unless one is outstanding. Returns false if the task has exceeded its replica limit. */
function addReplica(ctx: StepContext, { task, stages }: Evaluation): boolean {
  const isWaiting = outstandingLeases(stages).length > 0
  requestReplicas(ctx, task, isWaiting ? 0 : stages.revealed.length + 1)
  return task.wanted <= maxReplicas(ctx)
}

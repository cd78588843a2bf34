import { settleLease } from '../../leases/leases.ts'
import type { Arbiter, StepContext } from '../../state/context.ts'
import { CREDIBILITY, credibilityOfCheckpoint } from '../../state/credibility.ts'
import type { EventOf } from '../../state/events.ts'
import type { LeaseRecord } from '../../state/state.ts'
import type { AcceptedTask, OpenTask } from '../../state/task.ts'
import { updateNode, updateReferee } from '../../state/updates.ts'
import { isSameVote, leasesByStage } from '../../state/votes.ts'
import {
  acceptResult,
  cancelStraggler,
  evaluateTask,
  markUndecidable,
  rejectAnswer,
  settleAcceptedTask,
} from '../decision.ts'
import { discardRefutedVotes } from '../disputes.ts'
import { mayBeInvented } from '../invented-answers.ts'
import { probeQuarantinedNodes } from '../notices.ts'
import { findUnanimousQuorum, nextRefereedTaskAction } from '../refereed-decision.ts'
import {
  markNodeSuspect,
  recordAcceptedVote,
  recordCollusion,
  recordLie,
  reopenSuspectResults,
  reopenTask,
} from '../review.ts'
import { seekQuorum } from './majority.ts'

/**
 * While this many tasks wait for a node, or one for each node of a larger pool, no accepted task is reopened for
 * recomputation. This keeps each step short.
 */
const MAX_WAITING_TASKS = 256

/** Lets the requester settle disagreements by running tasks itself, and audits results. All its accusations are proven. */
export const REFEREE_ARBITER: Arbiter = {
  runsTasks: true,
  decide,
  settle,
  salvage,
  onRound: reviewAcceptedResults,
  onCommitted: (ctx) => updateReferee(ctx, { answers: ctx.state.referee.answers + 1 }),
  onAccused: recordLie,
}

function decide(ctx: StepContext, task: OpenTask): void {
  discardRefutedVotes(ctx, task)
  const stages = leasesByStage(ctx.state, task)
  const next = nextRefereedTaskAction(ctx, task, stages)
  if (next.kind === 'accepted') {
    const contested = task.reference === null && stages.revealed.length > next.winners.length
    acceptResult(ctx, task, next.winners, contested ? { contested } : {})
  } else if (next.kind === 'undecidable') markUndecidable(ctx, task, next.reason)
  else if (next.kind === 'no-quorum') seekQuorum(ctx, task, stages)
}

/** A late result that differs from an unverified one reopens the task. */
function settle(ctx: StepContext, task: AcceptedTask): void {
  const { state } = ctx
  discardRefutedVotes(ctx, task)
  const isUnverified = task.reference === null && !task.outcome.contested
  const differs = ({ vote }: LeaseRecord): boolean => !isSameVote(vote, task.outcome.vote)
  if (isUnverified && leasesByStage(state, task).revealed.some(differs)) {
    reopenTask(ctx, task)
    evaluateTask(ctx, task.index)
    return
  }
  // The slowest of 2f+1 replicas may be the only honest one, so it continues while the campaign does.
  const keepsStragglers = isUnverified && state.plan.expectedReplicas > state.config.f + 1
  settleAcceptedTask(ctx, task, {
    // So does an auditor, because a colluder may have overtaken it.
    onRunning: (ctx, lease) =>
      keepsStragglers || (isUnverified && lease.isAuditor)
        ? keepStraggler(ctx, lease)
        : cancelStraggler(ctx, lease),
    onCorrect: recordAcceptedVote,
    onDifferent: rejectIfProven,
  })
}

function keepStraggler(ctx: StepContext, lease: LeaseRecord): void {
  const node = ctx.state.nodes[lease.node]
  if (node === undefined) cancelStraggler(ctx, lease)
  else updateNode(ctx, node, { isBehind: true })
}

/**
 * Accuses the node of a differing result, or only marks it as suspect if there is no proof against it: the referee did not run
 * the task, or the node may have resumed from a forged checkpoint.
 */
function rejectIfProven(ctx: StepContext, task: AcceptedTask, lease: LeaseRecord): void {
  if (task.reference !== null && !lease.isResumed) {
    rejectAnswer(ctx, task, lease)
    return
  }
  // A wrong checkpoint of own nodes shows faulty hardware, and one that is doubted already shows nothing new.
  const source = lease.isResumed ? credibilityOfCheckpoint(ctx.state, task) : CREDIBILITY.proven
  const authors = source === CREDIBILITY.own ? (task.checkpoints.agreed?.authors ?? []) : []
  if (source > CREDIBILITY.doubted) for (const id of [lease.node, ...authors]) markNodeSuspect(ctx, id)
  if (task.reference !== null && source !== CREDIBILITY.own) recordCollusion(ctx)
  settleLease(ctx, lease, 'cancelled')
}

/** A result that only awaits a random audit is kept. One that is in doubt is withdrawn. */
function salvage(ctx: StepContext, task: OpenTask): void {
  discardRefutedVotes(ctx, task)
  const votes = findUnanimousQuorum(ctx.state, task)
  if (votes !== undefined && !mayBeInvented(ctx.state, task, votes)) acceptResult(ctx, task, votes)
}

function reviewAcceptedResults(ctx: StepContext, event: EventOf<'assign'>): void {
  const { present, retry } = ctx.state
  probeQuarantinedNodes(ctx, event)
  const limit = Math.max(MAX_WAITING_TASKS, present.size) - retry.size
  for (const index of reopenSuspectResults(ctx, limit)) evaluateTask(ctx, index)
}

import type { NodeId } from '@askee/core'
import type { StepContext } from '../state/context.ts'
import { hasOwnVote, isFaultySite, isResultInDoubt } from '../state/credibility.ts'
import type { LeaseRecord } from '../state/state.ts'
import { type AcceptedTask, type OpenTask, type TaskRecord, toOpen } from '../state/task.ts'
import type { Vote } from '../state/types.ts'
import {
  putLease,
  putTask,
  updateLease,
  updateNode,
  updateReferee,
  updateTask,
  updateTaskPart,
} from '../state/updates.ts'
import { isSameVote, leasesByStage } from '../state/votes.ts'

/** How many accepted results one step re-examines while the campaign has other work. */
const REVIEW_BATCH = 1024

/** Keeps a vote for an accepted result that the referee has not computed, so that the task can be reopened. */
export function recordAcceptedVote(ctx: StepContext, task: AcceptedTask, lease: LeaseRecord): void {
  if (task.reference !== null) return
  const { id, node, site, engine, receipt, isResumed, isAuditor } = lease
  const flags = { ...(site && { site }), ...(isResumed && { isResumed }), ...(isAuditor && { isAuditor }) }
  updateTask(ctx, task, { witnesses: [...task.witnesses, { id, node, engine, receipt, ...flags }] })
}

/** Handles a proven lie: schedules a re-examination of all accepted results, and records collusion if there are signs of it. */
export function recordLie(ctx: StepContext, { id, node, site, task: index, vote }: LeaseRecord): void {
  const { state } = ctx
  const task = state.tasks[index]
  if (task === undefined) return
  const { revealed } = leasesByStage(state, task)
  const isShared = revealed.some((other) => other.id !== id && isSameVote(other.vote, vote))
  const liar = state.nodes[node]
  const hadTrust = liar?.singles !== undefined
  const others = Object.values(hadTrust ? state.nodes : {}).filter(
    (other) => other !== liar && other.singles !== undefined,
  )
  // One trusted node may have faulty hardware. Two are probably not the only ones.
  if (isShared || others.some(({ accused }) => accused)) recordCollusion(ctx)
  markSiteFaulty(ctx, site)
  if (liar?.accused) return
  scheduleReview(ctx)
  for (const other of others) {
    if (other.singles === 0) continue
    updateNode(ctx, other, { singles: 0 })
  }
}

/** Marks a node that may have lied, and schedules a re-examination of the accepted results that it voted for. */
export function markNodeSuspect(ctx: StepContext, id: NodeId): void {
  const node = ctx.state.nodes[id]
  if (node === undefined || node.accused || node.isDoubted) return
  updateNode(ctx, node, { isDoubted: true })
  markSiteFaulty(ctx, node.site)
  scheduleReview(ctx)
}

/** Puts the results in doubt that one host of the site has computed alone, until the campaign ends. */
export function markSiteFaulty(ctx: StepContext, site: NodeId | undefined): void {
  if (site === undefined || isFaultySite(ctx.state, site)) return
  updateReferee(ctx, { faultySites: [...(ctx.state.referee.faultySites ?? []), site] })
  scheduleReview(ctx)
}

/** Marks the task as corrected if the result being accepted differs from one that was accepted earlier. */
export function recordCorrection(ctx: StepContext, task: OpenTask, vote: Vote): void {
  const { delivered } = task
  if (delivered === null || isSameVote(delivered.vote, vote)) return
  updateTaskPart(ctx, task, 'review', { isCorrected: true })
  if (delivered.witnesses > 1) recordCollusion(ctx)
}

/** Records that nodes have colluded. Every accepted result that no auditor or own node confirmed will be re-examined. */
export function recordCollusion(ctx: StepContext): void {
  if (ctx.state.referee.hasConspiracy) return
  updateReferee(ctx, { hasConspiracy: true })
  scheduleReview(ctx)
}

/** Schedules a re-examination of all accepted results. */
export function scheduleReview(ctx: StepContext): void {
  // Restarting the review for each of many liars would keep it from ever reaching the later tasks.
  if ((ctx.state.referee.reviewFrom ?? 0) > 0) updateReferee(ctx, { repeatsReview: true })
  else updateReferee(ctx, { reviewFrom: 0 })
}

/**
 * Continues re-examining accepted results: reopens up to `limit` tasks whose voters are no longer credible.
 * @param limit infinity completes the re-examination
 * @returns the reopened tasks, which the caller must evaluate
 */
export function reopenSuspectResults(ctx: StepContext, limit: number): number[] {
  const { referee, tasks, nextFresh, open } = ctx.state
  const reopened: number[] = []
  if (referee.reviewFrom === undefined || limit <= 0) return reopened
  let next = referee.reviewFrom
  const batch = open > 0 && Number.isFinite(limit) ? REVIEW_BATCH : Number.POSITIVE_INFINITY
  for (let examined = 0; examined < batch && reopened.length < limit; examined++) {
    if (next >= nextFresh && referee.repeatsReview) {
      next = 0
      updateReferee(ctx, { repeatsReview: undefined })
    }
    if (next >= nextFresh) break
    const suspect = tasks[next++] as TaskRecord
    if (suspect.status !== 'accepted' || suspect.witnesses.length === 0) continue
    const isInDoubt = isResultInDoubt(ctx.state, suspect, suspect.witnesses)
    // A result that only lacks its own vote is accepted again when that returns.
    if (!isInDoubt && (!suspect.outcome.own || hasOwnVote(ctx.state, suspect, suspect.witnesses))) continue
    const task = reopenTask(ctx, suspect)
    updateTaskPart(ctx, task, 'review', { isRecomputed: true })
    updateTask(ctx, task, { needsAuditor: isInDoubt })
    // The earlier auditors may be the liars.
    for (const lease of leasesByStage(ctx.state, task).revealed)
      updateLease(ctx, lease, { isAuditor: undefined })
    reopened.push(task.index)
  }
  updateReferee(ctx, { reviewFrom: next < nextFresh || referee.repeatsReview ? next : undefined })
  return reopened
}

/** Makes an accepted task undecided again. Its voters' leases are restored as revealed, so their votes still count. */
export function reopenTask(ctx: StepContext, accepted: AcceptedTask): OpenTask {
  const { index, witnesses } = accepted
  const { vote } = accepted.outcome
  for (const witness of witnesses) {
    putLease(ctx, witness.id, {
      ...witness,
      task: index,
      consent: '',
      issued: 0,
      stage: 'revealed',
      commitment: null,
      committedAt: 0,
      askedAt: 0,
      vote,
      isSettled: true,
    })
  }
  const wanted = Math.max(accepted.outcome.own ? 1 : ctx.state.config.f + 1, witnesses.length)
  const task = toOpen(accepted, wanted, { vote, witnesses: witnesses.length })
  putTask(ctx, task)
  updateTask(ctx, task, { leases: [...task.leases, ...witnesses.map(({ id }) => id)] })
  if (task.review.audit === 'none') updateTaskPart(ctx, task, 'review', { audit: 'undrawn' })
  ctx.effects.push({ type: 'reopened', task: index })
  return task
}

import type { NodeId } from '@askee/core'
import { mustRecomputeResult } from './audits.ts'
import type { StepContext } from './context.ts'
import type { LeaseRecord, TaskRecord } from './state.ts'
import type { Vote } from './types.ts'
import { isSameVote, leasesByStage } from './votes.ts'

/** How many accepted results one step re-examines while the campaign has other work. */
const REVIEW_BATCH = 1024

/**
 * Records a node that voted for the accepted result. The node becomes a cleared node if it was the only one to contradict at
 * least f+1 wrong results, and the referee confirmed its result.
 * @param wrong the number of wrong results for the task
 */
export function recordAcceptedVote(
  ctx: StepContext,
  task: TaskRecord,
  lease: LeaseRecord,
  wrong: number,
): void {
  const { state, changes } = ctx
  if (state.config.referee === undefined) return
  const { id, node, engine, receipt, isResumed, isAuditor } = lease
  if (task.reference === undefined) {
    const flags = { ...(isResumed && { isResumed }), ...(isAuditor && { isAuditor }) }
    task.witnesses = [...(task.witnesses ?? []), { id, node, engine, receipt, ...flags }]
    changes.add(`task/${lease.task}`)
    return
  }
  const record = state.nodes[node]
  // Once a task is recomputed or has another honest replica, a liar's partner loses nothing by telling the truth.
  if (wrong <= state.config.f || wrong + 1 !== task.replicas || task.isRecomputed || record === undefined)
    return
  record.isCleared = true
  changes.add(`node/${node}`)
}

/** Handles a proven lie: schedules a re-examination of all accepted results, and records collusion if there are signs of it. */
export function recordLie(ctx: StepContext, { id, node, task: index, vote }: LeaseRecord): void {
  const { state } = ctx
  const task = state.tasks[index]
  if (state.config.referee === undefined || task === undefined) return
  const { revealed } = leasesByStage(state, task)
  const isShared = revealed.some((other) => other.id !== id && isSameVote(other.vote, vote))
  const liar = state.nodes[node]
  const hadTrust = liar?.singles !== undefined
  const others = Object.values(hadTrust ? state.nodes : {}).filter(
    (other) => other !== liar && other.singles !== undefined,
  )
  // One trusted node may have faulty hardware. Two are probably not the only ones.
  if (isShared || others.some(({ accused }) => accused)) recordCollusion(ctx)
  if (liar?.accused) return
  scheduleReview(ctx)
  for (const other of others) {
    if (other.singles === 0) continue
    other.singles = 0
    ctx.changes.add(`node/${other.id}`)
  }
}

/** Marks a node that may have lied, and schedules a re-examination of the accepted results that it voted for. */
export function markNodeSuspect(ctx: StepContext, id: NodeId): void {
  const node = ctx.state.nodes[id]
  if (node === undefined || node.accused || node.isDoubted) return
  node.isDoubted = true
  ctx.changes.add(`node/${id}`)
  scheduleReview(ctx)
}

/** Marks a node that the requester has excluded from all campaigns. An accepted offer from the node removes the mark. */
export function markNodeExcluded(ctx: StepContext, id: NodeId): void {
  const node = ctx.state.nodes[id]
  if (node === undefined || node.isStopped) return
  node.isStopped = true
  ctx.changes.add(`node/${id}`)
  markNodeSuspect(ctx, id)
}

/** Marks the task as corrected if the result being accepted differs from one that was accepted earlier. */
export function recordCorrection(ctx: StepContext, task: TaskRecord, vote: Vote): void {
  const { delivered } = task
  delete task.delivered
  delete task.needsAuditor
  if (delivered === undefined || isSameVote(delivered.vote, vote)) return
  task.isCorrected = true
  if (delivered.witnesses > 1) recordCollusion(ctx)
}

/** Records that nodes have colluded. Every accepted result that no auditor or cleared node confirmed will be re-examined. */
export function recordCollusion(ctx: StepContext): void {
  if (ctx.state.referee.hasConspiracy) return
  ctx.state.referee.hasConspiracy = true
  scheduleReview(ctx)
}

function scheduleReview({ state, changes }: StepContext): void {
  // Restarting the review for each of many liars would keep it from ever reaching the later tasks.
  if ((state.referee.reviewFrom ?? 0) > 0) state.referee.repeatsReview = true
  else state.referee.reviewFrom = 0
  changes.add('campaign')
}

/**
 * Continues re-examining accepted results: reopens up to `limit` tasks whose voters are no longer credible.
 * @param limit infinity completes the re-examination
 * @returns the reopened tasks, which the caller must evaluate
 */
export function reopenSuspectResults(ctx: StepContext, limit: number): number[] {
  const { config, referee, tasks, nextFresh, open } = ctx.state
  const reopened: number[] = []
  if (config.referee === undefined || referee.reviewFrom === undefined || limit <= 0) return reopened
  const batch = open > 0 && Number.isFinite(limit) ? REVIEW_BATCH : Number.POSITIVE_INFINITY
  for (let examined = 0; examined < batch && reopened.length < limit; examined++) {
    if (referee.reviewFrom >= nextFresh && referee.repeatsReview) {
      referee.reviewFrom = 0
      delete referee.repeatsReview
    }
    if (referee.reviewFrom >= nextFresh) break
    const index = referee.reviewFrom++
    const task = tasks[index] as TaskRecord
    if (task.witnesses === undefined || !mustRecomputeResult(ctx.state, task.witnesses)) continue
    reopenTask(ctx, index, task)
    task.isRecomputed = true
    task.needsAuditor = true
    // The earlier auditors may be the liars.
    for (const lease of leasesByStage(ctx.state, task).revealed) delete lease.isAuditor
    reopened.push(index)
  }
  if (referee.reviewFrom >= nextFresh && !referee.repeatsReview) delete referee.reviewFrom
  ctx.changes.add('campaign')
  return reopened
}

/** Makes an accepted task undecided again. Its voters' leases are restored as revealed, so their votes still count. */
export function reopenTask({ state, changes, effects }: StepContext, index: number, task: TaskRecord): void {
  if (task.outcome?.kind !== 'accepted') return
  const { vote } = task.outcome
  const { witnesses = [] } = task
  for (const witness of witnesses) {
    state.leases.set(witness.id, {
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
    task.leases.push(witness.id)
    changes.add(`lease/${witness.id}`)
  }
  task.delivered = { vote, witnesses: witnesses.length }
  task.outcome = null
  task.wanted = Math.max(state.config.f + 1, witnesses.length)
  task.stuckSince = null
  for (const key of ['witnesses', 'agreed', 'single', 'lastReplica', 'dispute'] as const) delete task[key]
  if (task.audit === 'none') delete task.audit
  state.open++
  state.active[index] = true
  changes.add(`task/${index}`)
  effects.push({ type: 'reopened', task: index })
}

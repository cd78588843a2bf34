import type { NodeId } from '@askee/core'
import { needsConfirmation } from './audits.ts'
import type { Context } from './context.ts'
import type { LeaseRecord, TaskRecord } from './state.ts'
import type { Vote } from './types.ts'
import { leasesByStage, voteKey } from './votes.ts'

/**
 * Records who gave the accepted result. A node is cleared if, without it, f+1 lies would have passed.
 * @param wrong the number of wrong answers to the task
 */
export function recordWitness(ctx: Context, task: TaskRecord, lease: LeaseRecord, wrong: number): void {
  const { state, changes } = ctx
  if (state.config.referee === undefined) return
  const { id, node, engine, receipt, isResumed, isAuditor } = lease
  if (task.reference === undefined) {
    const witness = {
      id,
      node,
      engine,
      receipt,
      ...(isResumed && { isResumed }),
      ...(isAuditor && { isAuditor }),
    }
    task.witnesses = [...(task.witnesses ?? []), witness]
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

/** Schedules a review of all accepted results after a proven offence. */
export function recordLie(ctx: Context, { id, node, task: index, vote }: LeaseRecord): void {
  const { state } = ctx
  const task = state.tasks[index]
  if (state.config.referee === undefined || task === undefined) return
  const isShared = leasesByStage(state, task).revealed.some(
    (other) =>
      other.id !== id && vote !== null && other.vote !== null && voteKey(other.vote) === voteKey(vote),
  )
  const liar = state.nodes[node]
  const hadTrust = liar?.singles !== undefined
  const others = Object.values(state.nodes).filter((other) => other !== liar && other.singles !== undefined)
  // One trusted node may have faulty hardware. Two are probably not the only ones.
  if (isShared || (hadTrust && others.some(({ accused }) => accused))) recordConspiracy(ctx)
  if (liar?.accused) return
  scheduleReview(ctx)
  for (const other of hadTrust ? others : []) {
    other.singles = 0
    ctx.changes.add(`node/${other.id}`)
  }
}

/** Marks a node that may have lied, and schedules a review of its results. */
export function doubtNode(ctx: Context, id: NodeId): void {
  const node = ctx.state.nodes[id]
  if (node === undefined || node.accused || node.isDoubted) return
  node.isDoubted = true
  ctx.changes.add(`node/${id}`)
  scheduleReview(ctx)
}

/** Marks a node that the requester has excluded from all campaigns. Its next accepted offer lifts the exclusion. */
export function markStopped(ctx: Context, id: NodeId): void {
  const node = ctx.state.nodes[id]
  if (node === undefined || node.isStopped) return
  node.isStopped = true
  ctx.changes.add(`node/${id}`)
  doubtNode(ctx, id)
}

/** Notes whether the result that is being accepted replaces another. */
export function recordCorrection(ctx: Context, task: TaskRecord, vote: Vote): void {
  const { delivered } = task
  delete task.delivered
  delete task.needsAuditor
  if (delivered === undefined || voteKey(delivered.vote) === voteKey(vote)) return
  task.isCorrected = true
  if (delivered.witnesses > 1) recordConspiracy(ctx)
}

/** Puts every result in doubt that neither an auditor nor a cleared node confirms. */
export function recordConspiracy(ctx: Context): void {
  if (ctx.state.referee.hasConspiracy) return
  ctx.state.referee.hasConspiracy = true
  scheduleReview(ctx)
}

function scheduleReview({ state, changes }: Context): void {
  state.referee.reviewFrom = 0
  changes.add('campaign')
}

/**
 * Continues the review: reopens up to `limit` accepted results whose witnesses are in doubt.
 * @returns the reopened tasks, which the caller must evaluate
 */
export function reviewResults(ctx: Context, limit: number): number[] {
  const { config, referee, tasks, nextFresh } = ctx.state
  const reopened: number[] = []
  if (config.referee === undefined || referee.reviewFrom === undefined || limit <= 0) return reopened
  while (referee.reviewFrom < nextFresh && reopened.length < limit) {
    const index = referee.reviewFrom++
    const task = tasks[index] as TaskRecord
    if (task.witnesses === undefined || !needsConfirmation(ctx.state, task.witnesses)) continue
    reopenTask(ctx, index, task)
    task.isRecomputed = true
    task.needsAuditor = true
    // The earlier auditors may be the liars.
    for (const lease of leasesByStage(ctx.state, task).revealed) delete lease.isAuditor
    reopened.push(index)
  }
  if (referee.reviewFrom >= nextFresh) delete referee.reviewFrom
  ctx.changes.add('campaign')
  return reopened
}

/** Makes an accepted task undecided again. Its witnesses become revealed leases, so that their votes are counted as before. */
export function reopenTask({ state, changes, effects }: Context, index: number, task: TaskRecord): void {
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

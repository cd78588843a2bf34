import { isVolunteerLimitCode } from '@askee/compute-protocol/failure-codes'
import type { Digest, NodeId } from '@askee/core'
import { recordTaskTime } from '../leases/buffers.ts'
import { recordTurnarounds } from '../leases/lateness.ts'
import { handleLostLease, settleLease } from '../leases/leases.ts'
import { clearRecord } from '../leases/pool.ts'
import { requestReveal } from '../leases/reveals.ts'
import type { StepContext } from '../state/context.ts'
import { hasOwnVote } from '../state/credibility.ts'
import type { LeaseRecord } from '../state/state.ts'
import {
  type AcceptedTask,
  type OpenTask,
  type TaskRecord,
  toAccepted,
  toUndecidable,
} from '../state/task.ts'
import { putAccusation, putEntry, putTask, updateNode, updateTask, updateTaskPart } from '../state/updates.ts'
import { isSameVote, type Leases, leasesByStage, leasesOf } from '../state/votes.ts'
import { releaseRefereeSlot } from './referee.ts'
import { recordCorrection } from './review.ts'

/** Digests of signed documents. */
type Evidence = readonly Digest[]

/** Re-evaluates a task after one of its leases changed: decides it, requests reveals or adds replicas. */
export function evaluateTask(ctx: StepContext, index: number): void {
  const { arbiter, evaluate = arbiter.decide } = ctx.verification
  const task = ctx.state.tasks[index]
  if (task?.status === 'open') evaluate(ctx, task)
  else if (task?.status === 'accepted') arbiter.settle(ctx, task)
}

function close(ctx: StepContext, task: Exclude<TaskRecord, OpenTask>): void {
  putTask(ctx, task)
  releaseRefereeSlot(ctx, task.index)
}

/** Accepts a result for the task: the referee's if the referee ran the task, otherwise that of the winning leases. */
export function acceptResult(
  ctx: StepContext,
  task: OpenTask,
  winners: Leases,
  basis: Pick<AcceptedTask['outcome'], 'checked' | 'contested'> = {},
): void {
  const vote = task.reference?.vote ?? winners[0]?.vote
  if (vote === null || vote === undefined) return
  recordTurnarounds(ctx, winners)
  recordCorrection(ctx, task, vote)
  const times = winners.flatMap(({ progress }) => progress?.cpuTime ?? [])
  if (times.length > 0) {
    updateTask(ctx, task, { cpuTime: Math.min(...times) })
    // No replica has used more CPU time than its age and the checkpoint that it resumed from.
    const age = Math.max(...winners.map(({ committedAt, issued }) => committedAt - issued))
    recordTaskTime(ctx, Math.min(Math.max(...times), age + (task.checkpoints.agreed?.cpuTime ?? 0)))
  }
  for (const [id, { code }] of Object.entries(task.attempts.failures ?? {})) {
    const node = ctx.state.nodes[id as NodeId]
    if (node && !isVolunteerLimitCode(code)) updateNode(ctx, node, { verified: 0, hasRefutedFailure: true })
  }
  for (const { node, stage, isReplaced } of leasesOf(ctx.state, task))
    if (isReplaced && stage === 'live') clearRecord(ctx, node)
  const isOwn = task.reference === null && hasOwnVote(ctx.state, task, winners)
  if (task.review.isOwnDraw && task.reference === null && !isOwn)
    updateTaskPart(ctx, task, 'review', { isOwnDraw: false })
  const own = isOwn && winners.length === 1 && { own: true as const }
  const accepted = toAccepted(task, {
    kind: 'accepted',
    vote,
    receipts: documentsOf(winners),
    ...basis,
    ...own,
  })
  close(ctx, accepted)
  ctx.effects.push({ type: 'accepted', task: task.index, output: vote.output })
  ctx.verification.arbiter.settle(ctx, accepted)
}

/** Ends a task without a result, and without blame or credit for any node. */
export function markUndecidable(ctx: StepContext, task: OpenTask, reason: string): void {
  close(ctx, toUndecidable(task, reason))
  ctx.effects.push({ type: 'undecidable', task: task.index, reason })
  for (const lease of Object.values(leasesByStage(ctx.state, task)).flat())
    settleLease(ctx, lease, 'cancelled')
}

/** An arbiter's deviations from the default settlement. */
interface SettlementRules {
  /** Handles a replica that is still running. Default: `cancelStraggler`. */
  onRunning?(ctx: StepContext, lease: LeaseRecord): void
  /** Called before a correct result is credited. */
  onCorrect?(ctx: StepContext, task: AcceptedTask, lease: LeaseRecord): void
  /** Handles a result that differs from the accepted one. Default: `rejectAnswer`. */
  onDifferent?(ctx: StepContext, task: AcceptedTask, lease: LeaseRecord): void
}

/** Settles the leases of an accepted task. A replica that has committed must still reveal its result, to be credited or blamed. */
export function settleAcceptedTask(ctx: StepContext, task: AcceptedTask, rules: SettlementRules = {}): void {
  const { onRunning = cancelStraggler, onCorrect, onDifferent = rejectAnswer } = rules
  const { live, away, committed, revealed } = leasesByStage(ctx.state, task)
  for (const lease of live) onRunning(ctx, lease)
  for (const lease of away) cancelStraggler(ctx, lease)
  for (const lease of committed) requestReveal(ctx, lease)
  for (const lease of revealed) {
    if (!isSameVote(lease.vote, task.outcome.vote)) onDifferent(ctx, task, lease)
    else {
      onCorrect?.(ctx, task, lease)
      creditAnswer(ctx, task, lease)
    }
  }
}

/** Credits a lease whose result is correct. */
export function creditAnswer(ctx: StepContext, task: AcceptedTask, lease: LeaseRecord): void {
  const { node, engine } = lease
  // An unreplicated result is no evidence for the node's reputation.
  const isEvidence = task.soleLease === null && !task.outcome.own && !lease.isSettled
  if (isEvidence) ctx.effects.push({ type: 'judged', node, verdict: 'agreed' })
  const record = ctx.state.nodes[node]
  if (record && !lease.isSettled) updateNode(ctx, record, { verified: (record.verified ?? 0) + 1 })
  if (record?.isOwn && isEvidence) updateNode(ctx, record, { comparisons: (record.comparisons ?? 0) + 1 })
  if (engine !== null)
    updateTask(ctx, task, { agreed: { ...task.agreed, [engine]: (task.agreed[engine] ?? 0) + 1 } })
  settleLease(ctx, lease, 'accepted')
  if (isEvidence) ctx.verification.onConfirmed?.(ctx, lease)
}

/** Rejects a wrong result, and accuses the node that sent it. */
export function rejectAnswer(ctx: StepContext, task: AcceptedTask, lease: LeaseRecord): void {
  if (task.soleLease === null) ctx.effects.push({ type: 'judged', node: lease.node, verdict: 'dissented' })
  settleLease(ctx, lease, 'rejected')
  accuseNode(ctx, lease, 'wrong-result', task.outcome.receipts)
}

/** Cancels a replica of a decided task. */
export function cancelStraggler(ctx: StepContext, lease: LeaseRecord): void {
  const { id, node } = lease
  handleLostLease(ctx, lease, 'not-needed')
  putEntry(ctx, 'settlement', id, { node, outcome: 'cancelled', credit: '0', receipt: null })
  ctx.effects.push({ type: 'settle', lease: id, node, outcome: 'cancelled', credit: '0', receipt: null })
}

/** Returns the digests of the leases' signed receipts, as evidence. For a single lease, its signed commitment is included too. */
function documentsOf(leases: readonly LeaseRecord[]): Digest[] {
  const commitment = leases.length === 1 ? leases[0]?.commitment?.document : undefined
  const receipts = leases.map(({ receipt }) => receipt)
  return [...new Set([commitment ?? null, ...receipts].filter((digest) => digest !== null))]
}

/** Records a proven offence, excludes the node from this campaign and reassigns its uncommitted leases. */
export function accuseNode(
  ctx: StepContext,
  lease: LeaseRecord,
  offence: 'wrong-result' | 'broken-commitment',
  against: Evidence,
  proof?: Digest,
): void {
  const { task } = lease
  const accusation = {
    node: lease.node,
    task,
    lease: lease.id,
    offence,
    evidence: [...new Set([...documentsOf([lease]), ...against])],
    ...(proof && { proof }),
    ...(offence === 'wrong-result' && ctx.state.tasks[task]?.reference && { refereed: true as const }),
  } as const
  putAccusation(ctx, ctx.state.accusations.length, accusation)
  ctx.effects.push({ type: 'accused', accusation })
  ctx.verification.arbiter.onAccused?.(ctx, lease)
  if (ctx.state.nodes[lease.node]?.accused) return
  // The node's standing may have moved since it answered.
  const lineage = Object.values(ctx.state.nodes).filter(
    ({ id, predecessors }) => id === lease.node || predecessors?.includes(lease.node),
  )
  for (const node of lineage) updateNode(ctx, node, { accused: true })
  for (const { id } of lineage) dropUncommittedLeases(ctx, id, 'accused')
}

/** Handles a reveal that does not match its commitment: the vote is discarded and the commitment is the evidence. */
export function handleBrokenCommitment(ctx: StepContext, lease: LeaseRecord): void {
  ctx.effects.push({ type: 'judged', node: lease.node, verdict: 'dissented' })
  accuseNode(ctx, lease, 'broken-commitment', [])
  settleLease(ctx, lease, 'rejected')
}

/** Reassigns the uncommitted leases of a node that left or was excluded. Those of a disconnected node become away leases. */
export function dropUncommittedLeases(ctx: StepContext, node: LeaseRecord['node'], reason: string): void {
  const touched = new Set<number>()
  for (const lease of ctx.state.leases.ofNode(node)) {
    if (lease.stage !== 'live') continue
    touched.add(lease.task)
    handleLostLease(ctx, lease, reason, reason === 'disconnected' ? 'away' : 'none')
  }
  for (const index of touched) evaluateTask(ctx, index)
}

import type { Digest } from '@askee/core'
import { decideByChecker, isAwaitingChecker } from './checks.ts'
import type { StepContext } from './context.ts'
import { awaitOrStartDispute, discardCheaterVotes } from './disputes.ts'
import {
  describeConflictingQuorums,
  describeMissingEngine,
  findSoleQuorumEngine,
  meetsEnginePolicy,
} from './engines.ts'
import { handleLostLease, settleLease } from './leases.ts'
import {
  hasLaterConfirmations,
  isProvisional,
  nextUnreplicatedResultAction,
  REQUIRED_CONFIRMATIONS,
  recordConfirmation,
  requireQuorum,
} from './provisional.ts'
import { plannedReplicaCount } from './referee.ts'
import { nextRefereedTaskAction } from './refereed-decision.ts'
import {
  maxReplicas,
  needsBackupReplica,
  recordTurnaroundTime,
  replicaCountForQuorum,
  requestReplicas,
} from './replicas.ts'
import { requestReveal, requestRevealsIfReady } from './reveals.ts'
import {
  markNodeSuspect,
  recordAcceptedVote,
  recordCollusion,
  recordCorrection,
  recordLie,
  reopenTask,
} from './review.ts'
import type { LeaseRecord, TaskOutcome, TaskRecord } from './state.ts'
import { groupVotes, isSameVote, type Leases, type LeasesByStage, leasesByStage } from './votes.ts'

/** Digests of signed documents. */
type Evidence = readonly Digest[]

/** Re-evaluates a task after one of its leases changed: decides it, requests reveals or adds replicas. */
export function evaluateTask(ctx: StepContext, index: number): void {
  const { config, tasks } = ctx.state
  const task = tasks[index]
  if (task === undefined) return
  if (task.outcome !== null) settleDecidedTask(ctx, index, task)
  else if (config.check !== undefined) evaluateChecked(ctx, index, task)
  else {
    if (task.single !== undefined) {
      const next = nextUnreplicatedResultAction(ctx, index, task)
      if (typeof next === 'object') requestReveal(ctx, next)
      if (next !== 'vote') return
    }
    discardCheaterVotes(ctx, index, task)
    if (config.referee === undefined) evaluateVotes(ctx, index, task)
    else evaluateRefereed(ctx, index, task)
  }
}

function evaluateRefereed(ctx: StepContext, index: number, task: TaskRecord): void {
  const stages = leasesByStage(ctx.state, task)
  const next = nextRefereedTaskAction(ctx, index, task, stages)
  if (next.kind === 'accepted') acceptResult(ctx, index, task, next.winners)
  else if (next.kind === 'undecidable') markUndecidable(ctx, index, next.reason)
  else if (next.kind === 'no-quorum') seekQuorum(ctx, index, task, stages)
}

/**
 * Evaluates a task of a campaign without a referee. A result is accepted only if all of these hold:
 * - f+1 nodes committed to the result and then revealed it;
 * - these nodes used as many different engines as the campaign requires;
 * - no other result could still get f+1 votes.
 *
 * If at most f voters are faulty, one of the f+1 nodes is honest, so the result is correct.
 */
function evaluateVotes(ctx: StepContext, index: number, task: TaskRecord): void {
  const { config } = ctx.state
  const stages = leasesByStage(ctx.state, task)
  const [leading = [], second = []] = groupVotes(stages.revealed)
  if (leading.length > config.f) {
    // Two groups of f+1 need 2f+2 votes; with fewer, no unrevealed vote can contradict the leading group.
    const hidden = stages.committed.length + stages.asked.length
    if (hidden > 0 && hidden + stages.revealed.length > 2 * config.f + 1) {
      for (const lease of stages.committed) requestReveal(ctx, lease)
      return
    }
    if (second.length > config.f) {
      markUndecidable(ctx, index, describeConflictingQuorums(leading, second))
      return
    }
    if (meetsEnginePolicy(config, leading)) {
      acceptResult(ctx, index, task, leading)
      return
    }
  }
  if (!awaitOrStartDispute(ctx, index, task, stages)) seekQuorum(ctx, index, task, stages)
}

/** Adds replicas and requests reveals until f+1 votes are equal, or gives up. */
function seekQuorum(ctx: StepContext, index: number, task: TaskRecord, stages: LeasesByStage): void {
  const { config } = ctx.state
  // Until its last replica is released, a task has no quorum by design.
  const wanted = task.lastReplica === 'held' ? 0 : replicaCountForQuorum(ctx, task, stages)
  requestReplicas(ctx, index, task, wanted)
  if (task.wanted <= maxReplicas(ctx)) {
    requestRevealsIfReady(ctx, index, task, leasesByStage(ctx.state, task))
    return
  }
  const alone = findSoleQuorumEngine(config, stages.revealed)
  const count = stages.revealed.length
  const reason =
    alone === null
      ? `no ${config.f + 1} equal results among ${count} replicas`
      : `${describeMissingEngine(alone)} that agrees: none did among ${count} replicas`
  markUndecidable(ctx, index, reason)
}

/** Evaluates a task of a campaign with a checker, where each result is revealed without waiting for others. */
function evaluateChecked(ctx: StepContext, index: number, task: TaskRecord): void {
  const stages = leasesByStage(ctx.state, task)
  for (const lease of stages.committed) requestReveal(ctx, lease)
  const next = decideByChecker(ctx.state, stages.revealed)
  if (next.kind === 'accepted') acceptResult(ctx, index, task, next.winners)
  else if (next.kind === 'undecidable') markUndecidable(ctx, index, next.reason)
  else {
    const backups = needsBackupReplica(ctx, stages) ? stages.live.length : 0
    requestReplicas(ctx, index, task, next.wanted + backups)
  }
}

function close(ctx: StepContext, index: number, task: TaskRecord, outcome: TaskOutcome): void {
  task.outcome = outcome
  ctx.state.open--
  delete ctx.state.active[index]
  ctx.state.retry.delete(index)
  ctx.changes.add(`task/${index}`)
  if (ctx.state.config.referee !== undefined && ctx.state.referee.running?.task === index) {
    delete ctx.state.referee.running
    ctx.changes.add('campaign')
  }
}

/** Accepts a result for the task: the referee's if the referee ran the task, otherwise that of the winning leases. */
export function acceptResult(ctx: StepContext, index: number, task: TaskRecord, winners: Leases): void {
  const { config } = ctx.state
  const vote = task.reference?.vote ?? winners[0]?.vote
  if (vote === null || vote === undefined) return
  if (config.check !== undefined || config.referee !== undefined) recordTurnaroundTime(ctx, winners)
  const contested =
    config.referee !== undefined &&
    task.reference === undefined &&
    leasesByStage(ctx.state, task).revealed.length > winners.length
  recordCorrection(ctx, task, vote)
  const times = winners.flatMap(({ progress }) => progress?.cpuTime ?? [])
  if (times.length > 0) task.cpuTime = Math.min(...times)
  const checked = winners[0]?.check?.verdict === 'right'
  close(ctx, index, task, {
    kind: 'accepted',
    vote,
    receipts: documentsOf(winners),
    ...(checked && { checked }),
    ...(contested && { contested }),
  })
  if (checked && !ctx.state.isCheckerProven) {
    ctx.state.isCheckerProven = true
    ctx.changes.add('campaign')
  }
  ctx.effects.push({ type: 'accepted', task: index, output: vote.output })
  settleDecidedTask(ctx, index, task)
}

/** Ends a task without a result, and without blame or credit for any node. */
export function markUndecidable(ctx: StepContext, index: number, reason: string): void {
  const task = ctx.state.tasks[index]
  if (task === undefined || task.outcome !== null) return
  close(ctx, index, task, { kind: 'undecidable', reason })
  ctx.effects.push({ type: 'undecidable', task: index, reason })
  settleDecidedTask(ctx, index, task)
}

/**
 * Settles the leases of a decided task. A replica that has committed must still reveal its result, to be credited or blamed. In
 * a campaign with a referee, a late result that differs from the accepted one reopens the task.
 */
function settleDecidedTask(ctx: StepContext, index: number, task: TaskRecord): void {
  const { config, nodes } = ctx.state
  const { outcome } = task
  if (outcome === null) return
  if (config.referee !== undefined) discardCheaterVotes(ctx, index, task)
  const stages = leasesByStage(ctx.state, task)
  if (outcome.kind === 'undecidable') {
    for (const lease of Object.values(stages).flat()) settleLease(ctx, lease, 'cancelled')
    return
  }
  const isSame = ({ vote }: LeaseRecord): boolean => isSameVote(vote, outcome.vote)
  const isUnverified = config.referee !== undefined && task.reference === undefined && !outcome.contested
  if (isUnverified && !stages.revealed.every(isSame)) {
    reopenTask(ctx, index, task)
    evaluateTask(ctx, index)
    return
  }
  // The slowest of 2f+1 replicas may be the only honest one, so it continues while the campaign does.
  const keepsStragglers = isUnverified && plannedReplicaCount(config) > config.f + 1
  for (const lease of stages.live) {
    const node = nodes[lease.node]
    if (!keepsStragglers || node === undefined) cancelStraggler(ctx, lease)
    else {
      node.isBehind = true
      ctx.changes.add(`node/${node.id}`)
    }
  }
  for (const lease of stages.away) cancelStraggler(ctx, lease)
  for (const lease of stages.committed) requestReveal(ctx, lease)
  const wrong = stages.revealed.filter((lease) => !isSame(lease) && lease.check?.verdict !== 'right')
  for (const lease of stages.revealed) {
    // A task with a checker may have several correct results.
    if (!wrong.includes(lease)) creditAnswer(ctx, task, lease, wrong.length)
    else if (!isAwaitingChecker(ctx.state, lease)) rejectAnswer(ctx, task, lease, outcome.receipts)
  }
}

/** Credits a lease whose result is correct. `wrong` is the number of wrong results for the task. */
function creditAnswer(ctx: StepContext, task: TaskRecord, lease: LeaseRecord, wrong: number): void {
  // An unreplicated result is no evidence for the node's reputation.
  const isEvidence = task.single === undefined && !lease.isSettled
  if (isEvidence) ctx.effects.push({ type: 'judged', node: lease.node, verdict: 'agreed' })
  if (lease.engine !== null) {
    task.agreed = { ...task.agreed, [lease.engine]: (task.agreed?.[lease.engine] ?? 0) + 1 }
    ctx.changes.add(`task/${lease.task}`)
  }
  recordAcceptedVote(ctx, task, lease, wrong)
  settleLease(ctx, lease, 'accepted')
  if (isEvidence) confirmEarlierResults(ctx, lease)
}

/**
 * Handles a result that differs from the accepted one, normally by accusing the node that sent it. In a campaign with a
 * referee, the node is marked as suspect instead if there is no proof against it: the referee did not run the task, or the node
 * may have resumed from a forged checkpoint.
 */
function rejectAnswer(ctx: StepContext, task: TaskRecord, lease: LeaseRecord, against: Evidence): void {
  const isMisled = task.checkpoint !== undefined || lease.isResumed
  if (ctx.state.config.referee !== undefined && (task.reference === undefined || isMisled)) {
    markNodeSuspect(ctx, lease.node)
    if (task.reference !== undefined) recordCollusion(ctx)
    settleLease(ctx, lease, 'cancelled')
    return
  }
  if (task.single === undefined) ctx.effects.push({ type: 'judged', node: lease.node, verdict: 'dissented' })
  settleLease(ctx, lease, 'rejected')
  accuseNode(ctx, lease, 'wrong-result', against)
}

/** Records that a node's result was confirmed. Accepts its earlier unreplicated results that now have enough confirmations. */
function confirmEarlierResults(ctx: StepContext, right: LeaseRecord): void {
  if (ctx.state.config.adaptive === undefined || ctx.state.nodes[right.node]?.accused) return
  recordConfirmation(ctx, right)
  const isConfirmed = (lease: LeaseRecord): boolean =>
    ctx.state.tasks[lease.task]?.single === lease.id &&
    hasLaterConfirmations(ctx.state, lease, REQUIRED_CONFIRMATIONS)
  acceptUnreplicatedResults(ctx, ctx.state.leases.ofNode(right.node).filter(isConfirmed))
}

export function acceptUnreplicatedResults(ctx: StepContext, leases: readonly LeaseRecord[]): void {
  for (const lease of leases) {
    const task = ctx.state.tasks[lease.task]
    if (task !== undefined && isProvisional(ctx.state, task)) acceptResult(ctx, lease.task, task, [lease])
  }
}

/** Cancels a replica of a decided task. Its node gets a strike if it had enough time and reported no progress. */
export function cancelStraggler(ctx: StepContext, lease: LeaseRecord): void {
  const { id, node } = lease
  // A replica that reports progress is slower or throttled, which is its owner's right.
  const isIdle = !lease.away && (lease.progress?.spent ?? 0) === 0
  const late = isIdle && ctx.now - lease.issued >= ctx.state.config.policy.stragglerFloor
  handleLostLease(ctx, lease, late ? 'straggler' : 'not-needed', late ? 'strike' : 'none')
  ctx.state.unsettled[id] = { node, outcome: 'cancelled', credit: '0', receipt: null }
  ctx.changes.add(`settlement/${id}`)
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
  ctx.changes.add(`accusation/${ctx.state.accusations.push(accusation) - 1}`)
  ctx.effects.push({ type: 'accused', accusation })
  recordLie(ctx, lease)
  const node = ctx.state.nodes[lease.node]
  if (node === undefined || node.accused) return
  node.accused = true
  ctx.changes.add(`node/${node.id}`)
  dropUncommittedLeases(ctx, lease.node, 'accused')
}

/** Handles a reveal that does not match its commitment: the vote is discarded and the commitment is the evidence. */
export function handleBrokenCommitment(ctx: StepContext, lease: LeaseRecord): void {
  ctx.effects.push({ type: 'judged', node: lease.node, verdict: 'dissented' })
  accuseNode(ctx, lease, 'broken-commitment', [])
  settleLease(ctx, lease, 'rejected')
}

/** Adds replicas to a task that had been assigned to a single trusted node. */
export function replicateTask(ctx: StepContext, index: number): void {
  const task = ctx.state.tasks[index]
  if (task === undefined) return
  requireQuorum(ctx, index, task)
  evaluateTask(ctx, index)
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

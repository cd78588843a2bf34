import type { Digest, Milliseconds } from '@askee/core'
import { awaitsCheck, decideByChecker } from './checks.ts'
import type { Context } from './context.ts'
import { awaitOrStartDispute, discardCheaterVotes } from './disputes.ts'
import {
  type EngineName,
  excludedEngine,
  isEngineAllowed,
  meetsEnginePolicy,
  missingEngineReason,
  onlyEngine,
  singleEngineMajority,
} from './engines.ts'
import { loseLease, settleLease } from './leases.ts'
import { anyNode, canTakeTaskNow, isAvailable } from './pool.ts'
import {
  CONFIRMATIONS,
  isConfirmed,
  isProvisional,
  nextUnreplicatedStep,
  recordConfirmation,
  requireQuorum,
  unreplicatedLeases,
} from './provisional.ts'
import type { LeaseRecord, TaskOutcome, TaskRecord } from './state.ts'
import { groupVotes, type LeasesByStage, leasesByStage, missingReplicas, voteKey } from './votes.ts'

/**
 * A result that took this much CPU time is collected at once, because its machine may be off by the time the others finish. Only the
 * requester sees it, so no replica can copy it.
 */
const LONG_TASK: Milliseconds = 60_000

/**
 * Re-evaluates a task after one of its leases changed: decides it, requests reveals or adds replicas. A result is
 * accepted only when f+1 nodes revealed it after committing, on as many engines as the campaign requires, and no other
 * group could still reach f+1. With at most f faulty voters one of the f+1 is honest, so the result is correct.
 */
export function evaluateTask(ctx: Context, index: number): void {
  const task = ctx.state.tasks[index]
  if (task === undefined) return
  if (task.outcome !== null) {
    settleDecidedTask(ctx, index, task)
    return
  }
  if (ctx.state.config.check !== undefined) {
    evaluateChecked(ctx, index, task)
    return
  }
  if (task.single !== undefined) {
    const next = nextUnreplicatedStep(ctx, index, task)
    if (typeof next === 'object') requestReveal(ctx, next)
    if (next !== 'vote') return
  }
  const { config } = ctx.state
  discardCheaterVotes(ctx, index, task)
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
      markUndecidable(ctx, index, contradiction(leading, second))
      return
    }
    if (meetsEnginePolicy(config, leading)) {
      accept(ctx, index, task, leading)
      return
    }
  }

  if (awaitOrStartDispute(ctx, index, task, stages)) return
  addReplicas(ctx, index, task, stages, leading.length)
  if (task.wanted > config.policy.voteFactor * (2 * config.f + 1)) {
    const alone = singleEngineMajority(config, stages.revealed)
    markUndecidable(
      ctx,
      index,
      alone === null
        ? `no ${config.f + 1} equal results among ${stages.revealed.length} replicas`
        : `${missingEngineReason(alone)} that agrees: none did among ${stages.revealed.length} replicas`,
    )
    return
  }
  if (missingReplicas(ctx.state, task) > 0 && !ctx.state.retry.includes(index)) ctx.state.retry.push(index)
  considerReveal(ctx, index, task, stages)
}

/** Evaluates a task of a campaign with a checker, where each result is revealed without waiting for others. */
function evaluateChecked(ctx: Context, index: number, task: TaskRecord): void {
  const stages = leasesByStage(ctx.state, task)
  for (const lease of stages.committed) requestReveal(ctx, lease)
  const next = decideByChecker(ctx.state, stages.revealed)
  if (next.kind === 'accepted') {
    recordTurnaround(ctx, next.winners)
    accept(ctx, index, task, next.winners)
  } else if (next.kind === 'undecidable') markUndecidable(ctx, index, next.reason)
  else {
    const wanted = isLate(ctx, stages) ? next.wanted + stages.live.length : next.wanted
    if (wanted > task.wanted) {
      task.wanted = wanted
      ctx.changes.add(`task/${index}`)
    }
    if (missingReplicas(ctx.state, task) > 0 && !ctx.state.retry.includes(index)) ctx.state.retry.push(index)
  }
}

function recordTurnaround({ state, changes }: Context, answers: readonly LeaseRecord[]): void {
  const slowest = Math.max(...answers.map(({ committedAt, issued }) => committedAt - issued))
  if (slowest <= (state.slowestRight ?? 0)) return
  state.slowestRight = slowest
  changes.add('campaign')
}

/**
 * Whether the task needs an extra replica because its current ones are far slower than earlier results and no new task
 * is left to start. At most f nodes are assumed to be unresponsive.
 */
function isLate({ state, now }: Context, { live, committed, asked }: LeasesByStage): boolean {
  const { config, nextFresh, slowestRight } = state
  const { stragglerFloor, stragglerFactor } = config.policy
  const isWaiting = live.length > 0 && live.length <= config.f && committed.length + asked.length === 0
  if (!isWaiting || nextFresh < config.count || slowestRight === undefined) return false
  const timeout = Math.max(stragglerFloor, stragglerFactor * slowestRight)
  return live.every(({ issued }) => now - issued > timeout)
}

function contradiction(one: readonly LeaseRecord[], other: readonly LeaseRecord[]): string {
  const engines = [onlyEngine(one), onlyEngine(other)]
  const differ = engines[0] !== engines[1] && !engines.includes(null)
  return differ
    ? `the engines disagree: ${engines.join(' and ')} have f+1 votes each for different results, so either an engine or more than f nodes are faulty`
    : 'two different results have f+1 votes each: more than f nodes are faulty'
}

/** Raises the number of replicas when the existing ones cannot reach a decision. */
function addReplicas(
  ctx: Context,
  index: number,
  task: TaskRecord,
  stages: LeasesByStage,
  best: number,
): void {
  const { config } = ctx.state
  const awaited = [...stages.live, ...stages.committed, ...stages.asked]
  const alone = singleEngineMajority(config, stages.revealed)
  let wanted = task.wanted
  if (alone !== null) {
    // Only a replica on another engine can help.
    if (awaited.every(({ engine }) => engine === alone)) wanted = task.leases.length + 1
  } else if (awaited.length === 0) wanted = stages.revealed.length + config.f + 1 - best
  if (wanted <= task.wanted) return
  task.wanted = wanted
  ctx.changes.add(`task/${index}`)
}

/** Requests reveals once all replicas have committed or the straggler timeout has passed. */
function considerReveal(ctx: Context, index: number, task: TaskRecord, stages: LeasesByStage): void {
  const { f, policy } = ctx.state.config
  const hidden = [...stages.committed, ...stages.asked]
  if (stages.committed.some(({ progress }) => (progress?.cpuTime ?? 0) >= LONG_TASK)) {
    for (const lease of stages.committed) requestReveal(ctx, lease)
    return
  }
  if (stages.committed.length === 0 || hidden.length + stages.revealed.length <= f) return
  if (task.stragglersUntil === null) {
    const slowest = Math.max(...hidden.map((lease) => lease.committedAt - lease.issued))
    task.stragglersUntil = ctx.now + Math.max(policy.stragglerFloor, policy.stragglerFactor * slowest)
    ctx.changes.add(`task/${index}`)
  }
  const waited = ctx.now >= task.stragglersUntil
  const complete =
    stages.live.length === 0 && (missingReplicas(ctx.state, task) <= 0 || !hasAvailableNode(ctx, task))
  if (complete || waited) for (const lease of stages.committed) requestReveal(ctx, lease)
}

function hasAvailableNode(ctx: Context, task: TaskRecord): boolean {
  const barred = excludedEngine(ctx.state, task)
  return anyNode(
    ctx,
    (node) =>
      isAvailable(ctx.state, node, ctx.now) &&
      isEngineAllowed(node, barred) &&
      canTakeTaskNow(ctx.state, task, node.id, ctx.now),
  )
}

function requestReveal(ctx: Context, lease: LeaseRecord): void {
  lease.stage = 'asked'
  lease.askedAt = ctx.now
  ctx.changes.add(`lease/${lease.id}`)
  ctx.effects.push({ type: 'reveal', node: lease.node, lease: lease.id })
}

function close(ctx: Context, index: number, task: TaskRecord, outcome: TaskOutcome): void {
  task.outcome = outcome
  ctx.state.open--
  delete ctx.state.active[index]
  ctx.state.retry = ctx.state.retry.filter((other) => other !== index)
  ctx.changes.add(`task/${index}`)
}

function accept(ctx: Context, index: number, task: TaskRecord, winners: readonly LeaseRecord[]): void {
  const vote = winners[0]?.vote
  if (vote === null || vote === undefined) return
  const times = winners.flatMap(({ progress }) => progress?.cpuTime ?? [])
  if (times.length > 0) task.cpuTime = Math.min(...times)
  const checked = winners[0]?.check?.verdict === 'right'
  close(ctx, index, task, {
    kind: 'accepted',
    vote,
    receipts: documentsOf(winners),
    ...(checked && { checked }),
  })
  if (checked && !ctx.state.isCheckerProven) {
    ctx.state.isCheckerProven = true
    ctx.changes.add('campaign')
  }
  ctx.effects.push({ type: 'accepted', task: index, output: vote.output })
  settleDecidedTask(ctx, index, task)
}

/** Ends a task without a result, and without blame or credit for any node. */
export function markUndecidable(ctx: Context, index: number, reason: string): void {
  const task = ctx.state.tasks[index]
  if (task === undefined || task.outcome !== null) return
  close(ctx, index, task, { kind: 'undecidable', reason })
  ctx.effects.push({ type: 'undecidable', task: index, reason })
  settleDecidedTask(ctx, index, task)
}

/**
 * Settles the leases of a decided task. Committed replicas must still reveal, to receive credit or blame; uncommitted
 * ones are cancelled.
 */
function settleDecidedTask(ctx: Context, index: number, task: TaskRecord): void {
  const stages = leasesByStage(ctx.state, task)
  const outcome = task.outcome
  if (outcome === null) return
  if (outcome.kind === 'undecidable') {
    for (const lease of Object.values(stages).flat()) settleLease(ctx, lease, 'cancelled')
    return
  }
  for (const lease of [...stages.live, ...stages.away]) cancelStraggler(ctx, lease)
  for (const lease of stages.committed) requestReveal(ctx, lease)
  for (const lease of stages.revealed) {
    const isSame = lease.vote !== null && voteKey(lease.vote) === voteKey(outcome.vote)
    if (!isSame && awaitsCheck(ctx.state, lease)) continue
    // A task may have several correct results.
    const agreed = isSame || lease.check?.verdict === 'right'
    // An unreplicated result is no evidence for the node's reputation.
    if (task.single === undefined)
      ctx.effects.push({ type: 'judged', node: lease.node, verdict: agreed ? 'agreed' : 'dissented' })
    if (agreed && lease.engine !== null) countEngine(ctx, index, task, lease.engine)
    settleLease(ctx, lease, agreed ? 'accepted' : 'rejected')
    if (!agreed) accuse(ctx, lease, 'wrong-result', index, outcome.receipts)
    else if (task.single === undefined) confirmEarlierResults(ctx, lease)
  }
}

/**
 * Records a confirmed result, and accepts the node's earlier unreplicated results that now have enough confirmations.
 */
function confirmEarlierResults(ctx: Context, right: LeaseRecord): void {
  if (ctx.state.config.adaptive === undefined || ctx.state.nodes[right.node]?.accused) return
  recordConfirmation(ctx, right)
  const own = unreplicatedLeases(ctx.state).filter(({ node }) => node === right.node)
  acceptUnreplicated(
    ctx,
    own.filter((lease) => isConfirmed(ctx.state, lease, CONFIRMATIONS)),
  )
}

/** Accepts the unreplicated results of these leases. */
export function acceptUnreplicated(ctx: Context, leases: readonly LeaseRecord[]): void {
  for (const lease of leases) {
    const task = ctx.state.tasks[lease.task]
    if (task !== undefined && isProvisional(ctx.state, task)) accept(ctx, lease.task, task, [lease])
  }
}

function countEngine(ctx: Context, index: number, task: TaskRecord, engine: EngineName): void {
  task.agreed = { ...task.agreed, [engine]: (task.agreed?.[engine] ?? 0) + 1 }
  ctx.changes.add(`task/${index}`)
}

/** Cancels a replica of a decided task. Its node gets a strike if it had enough time and reported no progress. */
function cancelStraggler(ctx: Context, lease: LeaseRecord): void {
  const { id, node } = lease
  // A replica that reports progress is slower or throttled, which is its owner's right.
  const isIdle = !lease.away && (lease.progress?.spent ?? 0) === 0
  const late = isIdle && ctx.now - lease.issued >= ctx.state.config.policy.stragglerFloor
  loseLease(ctx, lease, late ? 'straggler' : 'not-needed', late ? 'strike' : 'none')
  ctx.state.unsettled[id] = { node, outcome: 'cancelled', credit: '0', receipt: null }
  ctx.changes.add(`settlement/${id}`)
  ctx.effects.push({ type: 'settle', lease: id, node, outcome: 'cancelled', credit: '0', receipt: null })
}

/** The signed evidence for these leases: their receipts, plus the commitment if there is only one lease. */
function documentsOf(leases: readonly LeaseRecord[]): Digest[] {
  const commitment = leases.length === 1 ? leases[0]?.commitment?.document : undefined
  const receipts = leases.map(({ receipt }) => receipt)
  return [...new Set([commitment ?? null, ...receipts].filter((digest) => digest !== null))]
}

/** Records a proven offence and excludes the node from this campaign. */
export function accuse(
  ctx: Context,
  lease: LeaseRecord,
  offence: 'wrong-result' | 'broken-commitment',
  task: number,
  against: readonly Digest[],
  proof?: Digest,
): void {
  const accusation = {
    node: lease.node,
    task,
    lease: lease.id,
    offence,
    evidence: [...new Set([...documentsOf([lease]), ...against])],
    ...(proof && { proof }),
  } as const
  ctx.changes.add(`accusation/${ctx.state.accusations.push(accusation) - 1}`)
  ctx.effects.push({ type: 'accused', accusation })
  expel(ctx, lease)
}

/** Handles a reveal that does not match its commitment: the vote is discarded and the commitment is the evidence. */
export function handleBrokenCommitment(ctx: Context, lease: LeaseRecord): void {
  ctx.effects.push({ type: 'judged', node: lease.node, verdict: 'dissented' })
  accuse(ctx, lease, 'broken-commitment', lease.task, [])
  settleLease(ctx, lease, 'rejected')
}

/** Excludes an accused node and reassigns its uncommitted leases. */
function expel(ctx: Context, accused: LeaseRecord): void {
  const node = ctx.state.nodes[accused.node]
  if (node === undefined || node.accused) return
  node.accused = true
  ctx.changes.add(`node/${node.id}`)
  dropLiveLeases(ctx, accused.node, 'accused')
}

/** Replicates a task that was assigned to a single trusted node. */
export function replicateTask(ctx: Context, index: number): void {
  const task = ctx.state.tasks[index]
  if (task === undefined) return
  requireQuorum(ctx, index, task)
  evaluateTask(ctx, index)
}

/**
 * Reassigns the uncommitted leases of a departed or excluded node. A disconnected node keeps them in case it returns.
 */
export function dropLiveLeases(ctx: Context, node: LeaseRecord['node'], reason: string): void {
  const touched = new Set<number>()
  for (const lease of [...ctx.state.leases.values()]) {
    if (lease.node !== node || lease.stage !== 'live') continue
    touched.add(lease.task)
    loseLease(ctx, lease, reason, reason === 'disconnected' ? 'away' : 'none')
  }
  for (const index of touched) evaluateTask(ctx, index)
}

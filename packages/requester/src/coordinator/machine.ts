import { computeResultCommitment } from '@askee/compute-protocol/result'
import { fromHex, type LeaseId } from '@askee/core'
import { findViolation } from './invariants.ts'
import {
  clearAwayState,
  findLeaseHeldBy,
  handleLostLease,
  releaseLeaseSlot,
  restoreLease,
} from './leases/leases.ts'
import { recordFailedCheckpoint, recordLostWork } from './leases/losses.ts'
import { discountOutage, isReconnecting, moveFutureTimesBack } from './leases/outages.ts'
import { adjustLeaseWindow, registerOffer } from './leases/pool.ts'
import {
  cancelSurplusReplicas,
  recordCheckpoint,
  recordProgress,
  restartStallTimeout,
} from './leases/progress.ts'
import { requestReveal } from './leases/reveals.ts'
import { recordQueue } from './leases/waiting-leases.ts'
import { lowerVerification } from './lowering.ts'
import { backUpSlowUpload } from './placement/backups.ts'
import { rebalance } from './placement/rebalance.ts'
import { verificationPolicyOf } from './policies/index.ts'
import { hasConsentEnded, NOT_ADMITTED } from './state/blame.ts'
import type { StepContext } from './state/context.ts'
import type { CoordinatorEffect, CoordinatorEvent, EventOf } from './state/events.ts'
import { isRefereeBusy } from './state/referee-budget.ts'
import { type CoordinatorState, DEADLINE_PASSED_REASON, type LeaseRecord } from './state/state.ts'
import { disputingLeasesOf } from './state/task.ts'
import type { StateRecordKey } from './state/types.ts'
import { putEntry, updateCampaign, updateLease, updateNode, updateReferee } from './state/updates.ts'
import { startOf } from './state/votes.ts'
import { applyTimeouts } from './sweep.ts'
import { cancelCampaign } from './termination.ts'
import { reviewBacklog } from './verification/backlog.ts'
import { recordCheckerVerdict } from './verification/checks.ts'
import {
  cancelStraggler,
  dropUncommittedLeases,
  evaluateTask,
  handleBrokenCommitment,
} from './verification/decision.ts'
import { endDispute } from './verification/dispute-outcome.ts'
import { judgeProbe } from './verification/probe-outcome.ts'
import { recordRefereeRun } from './verification/referee.ts'
import { markNodes, readmitNode } from './verification/standing.ts'

export interface CoordinatorStep {
  readonly state: CoordinatorState
  readonly effects: readonly CoordinatorEffect[]
  /** Parts of the state that the journal must write before the effects run. */
  readonly changes: ReadonlySet<StateRecordKey>
  /** Whether the event changed the state or produced an effect. */
  readonly changed: boolean
  /** The invariant that the step has violated, which is a bug. */
  readonly violation?: string
}

/**
 * Applies one event to a campaign's coordinator, mutating and returning `state`. Deterministic: the same state and
 * event give the same state and effects. Duplicate and late events, and events about unknown leases, nodes or tasks,
 * change nothing.
 */
export function applyCoordinatorEvent(state: CoordinatorState, event: CoordinatorEvent): CoordinatorStep {
  const effects: CoordinatorEffect[] = []
  const changes = new Set<StateRecordKey>()
  const verification = verificationPolicyOf(state.config)
  const ctx: StepContext = { state, now: event.now, effects, changes, verification }
  apply(ctx, event.type, event)
  finish(ctx)
  const violation = findViolation(ctx, event, changes)
  return {
    state,
    effects,
    changes,
    changed: changes.size > 0 || effects.length > 0,
    ...(violation && { violation }),
  }
}

const HANDLERS: { [Type in CoordinatorEvent['type']]: (ctx: StepContext, event: EventOf<Type>) => void } = {
  offered: registerOffer,
  refused,
  committed,
  revealed,
  checked,
  progressed,
  downloaded,
  lost,
  departed,
  readmitted: readmitNode,
  settled,
  advanced: recordProgress,
  'checkpoint-stored': recordCheckpoint,
  'checkpoint-failed': (ctx, { code }) => recordFailedCheckpoint(ctx, code),
  'progress-lost': (ctx, { cpuTime }) => recordLostWork(ctx, cpuTime),
  'queue-changed': recordQueue,
  disputed: endDispute,
  refereed,
  'referee-sized': (ctx, { slots }) => updateReferee(ctx, { slots }),
  returned,
  resumed,
  slept: (ctx, { span }) => discountOutage(ctx, span),
  'clock-set-back': (ctx, { span }) => moveFutureTimesBack(ctx, span),
  scheduled,
  cancelled: (ctx, { reason }) => cancelCampaign(ctx, reason),
  assign,
  sweep: applyTimeouts,
}

function apply<Type extends CoordinatorEvent['type']>(
  ctx: StepContext,
  type: Type,
  event: EventOf<Type>,
): void {
  HANDLERS[type]?.(ctx, event)
}

function settled(ctx: StepContext, event: EventOf<'settled'>): void {
  for (const lease of event.leases) putEntry(ctx, 'settlement', lease, undefined)
}

function assign(ctx: StepContext, event: EventOf<'assign'>): void {
  if (ctx.state.phase !== 'running') return
  markNodes(ctx, event)
  ctx.verification.arbiter.onRound?.(ctx, event)
  if (ctx.state.isHeld) return
  ctx.verification.assign(ctx, event)
  if (event.rebalances) rebalance(ctx, event)
}

function scheduled(ctx: StepContext, { isHeld, priority, ...verification }: EventOf<'scheduled'>): void {
  if (ctx.state.phase !== 'running') return
  if (priority !== undefined) updateCampaign(ctx, { priority })
  lowerVerification(ctx, verification)
  if (isHeld === undefined) return
  if (ctx.state.isHeld) restartStallTimeout(ctx)
  updateCampaign(ctx, { isHeld: isHeld || undefined })
}

function refused(ctx: StepContext, event: EventOf<'refused'>): void {
  for (const { lease: id, code } of event.refusals) {
    const lease = findLeaseHeldBy(ctx, id, event.node)
    if (lease?.stage !== 'live') continue
    handleLostLease(ctx, lease, code)
    evaluateTask(ctx, lease.task)
  }
}

function committed(ctx: StepContext, event: EventOf<'committed'>): void {
  const node = ctx.state.nodes[event.node]
  for (const { lease: id, hash } of event.commits) {
    const lease = findLeaseHeldBy(ctx, id, event.node)
    if (lease?.stage !== 'live' || node === undefined) continue
    releaseLeaseSlot(ctx, lease)
    clearAwayState(ctx, lease)
    updateLease(ctx, lease, {
      stage: 'committed',
      isWaiting: undefined,
      isReplaced: undefined,
      commitment: { hash, document: event.document },
      committedAt: ctx.now,
    })
    ctx.verification.arbiter.onCommitted?.(ctx)
    const took = ctx.now - startOf(lease)
    ctx.effects.push({ type: 'committed', task: lease.task, node: event.node, lease: id, took })
    adjustLeaseWindow(ctx, node, took, event.roundTrip)
    restartStallTimeout(ctx)
    if (lease.isProbe) requestReveal(ctx, lease)
    else evaluateTask(ctx, lease.task)
  }
}

function revealed(ctx: StepContext, event: EventOf<'revealed'>): void {
  const touched = new Set<number>()
  for (const reveal of event.reveals) {
    const lease = findLeaseHeldBy(ctx, reveal.lease, event.node)
    if (lease?.stage !== 'asked' || lease.commitment === null) continue
    touched.add(lease.task)
    updateLease(ctx, lease, { receipt: event.document })
    const hash = computeResultCommitment(reveal.claim, fromHex(reveal.nonce), event.node, lease.id)
    if (hash !== lease.commitment.hash) handleBrokenCommitment(ctx, lease)
    else if (reveal.failure !== undefined) handleLostLease(ctx, lease, reveal.failure)
    else {
      updateLease(ctx, lease, { stage: 'revealed', vote: reveal.vote, isReplaced: undefined })
      const node = ctx.state.nodes[event.node]
      if (node?.refusals !== undefined) updateNode(ctx, node, { refusals: undefined })
      if (reveal.isResumed && ctx.state.tasks[lease.task]?.checkpoints.resumers.includes(lease.node))
        updateLease(ctx, lease, { isResumed: true })
      if (lease.isProbe) for (const index of judgeProbe(ctx, lease)) touched.add(index)
      else ctx.verification.arbiter.onRevealed?.(ctx, lease)
    }
  }
  for (const index of touched) evaluateTask(ctx, index)
  // On a slow line, the node's other results wait behind these.
  const half = ctx.state.config.policy.revealTimeout / 2
  for (const lease of touched.size > 0 ? ctx.state.leases.ofNode(event.node) : [])
    if (lease.stage === 'asked' && ctx.now - lease.askedAt > half)
      updateLease(ctx, lease, { askedAt: ctx.now })
}

function checked(ctx: StepContext, event: EventOf<'checked'>): void {
  const lease = findLeaseHeldBy(ctx, event.lease, event.node)
  if (lease?.stage !== 'revealed' || lease.check !== undefined) return
  recordCheckerVerdict(ctx, lease, event)
  evaluateTask(ctx, lease.task)
  const outcome = ctx.state.tasks[lease.task]?.outcome
  // The checker has never passed a result, so every other task would fail in the same way.
  if (outcome?.kind === 'undecidable' && !ctx.state.isCheckerProven) cancelCampaign(ctx, outcome.reason)
}

function refereed(ctx: StepContext, event: EventOf<'refereed'>): void {
  if (!recordRefereeRun(ctx, event)) return
  restartStallTimeout(ctx)
  evaluateTask(ctx, event.task)
  for (const index of reviewBacklog(ctx, event.task)) evaluateTask(ctx, index)
  // Other tasks may be waiting for the referee, or have votes of the nodes that it has just exposed.
  const { leases, nodes, tasks, config } = ctx.state
  const voted = new Set<number>()
  const waiting = new Set<number>()
  for (const { task, node, stage } of leases.values()) {
    if (stage !== 'revealed' || tasks[task]?.status !== 'open') continue
    if (voted.has(task) || config.f === 0 || nodes[node]?.isOwn) waiting.add(task)
    if (nodes[node]?.accused) evaluateTask(ctx, task)
    voted.add(task)
  }
  for (const index of [...waiting].sort((a, b) => a - b))
    if (!isRefereeBusy(ctx.state, 'missing-auditor')) evaluateTask(ctx, index)
}

function progressed(ctx: StepContext, event: EventOf<'progressed'>): void {
  for (const lease of ctx.state.leases.ofNode(event.node)) {
    if (lease.stage !== 'asked') continue
    updateLease(ctx, lease, { askedAt: ctx.now })
  }
  for (const id of event.overdue ?? []) {
    const lease = findLeaseHeldBy(ctx, id, event.node)
    if (lease?.stage !== 'asked') continue
    const task = ctx.state.tasks[lease.task]
    if (task?.status === 'open') backUpSlowUpload(ctx, task, lease)
    else handleLostLease(ctx, lease, 'withheld')
    evaluateTask(ctx, lease.task)
  }
}

function downloaded(ctx: StepContext, event: EventOf<'downloaded'>): void {
  restartStallTimeout(ctx)
  const node = event.node && ctx.state.nodes[event.node]
  if (node) updateNode(ctx, node, { transferredAt: ctx.now })
}

function lost(ctx: StepContext, event: EventOf<'lost'>): void {
  for (const { lease: id, node, reason } of event.losses) {
    const lease = findLeaseHeldBy(ctx, id, node)
    if (lease === undefined || lease.stage === 'revealed') continue
    handleLostLease(ctx, lease, excuseLoss(ctx, lease, reason))
    evaluateTask(ctx, lease.task)
  }
}

/** Replaces the reason for a timeout that the node did not cause: the lease had no slot, or the requester was away. */
function excuseLoss(ctx: StepContext, lease: LeaseRecord, reason: string): string {
  if (reason === 'withheld' && isReconnecting(ctx)) return 'interrupted'
  // A requester that is starting serves no blocks yet.
  if (reason === 'mesh/not-found' && isReconnecting(ctx)) return 'compute/queued'
  const isExpired = reason === 'expired' || reason === 'compute/expired'
  return isExpired && (lease.isWaiting || isReconnecting(ctx)) ? 'compute/queued' : reason
}

function departed(ctx: StepContext, event: EventOf<'departed'>): void {
  const node = ctx.state.nodes[event.node]
  if (node === undefined) return
  updateNode(ctx, node, { present: false, paused: undefined })
  if (hasConsentEnded(event.reason)) updateNode(ctx, node, { unconsented: true })
  if (event.reason === NOT_ADMITTED) updateNode(ctx, node, { isExpelled: true })
  dropUncommittedLeases(ctx, event.node, event.reason)
}

function returned(ctx: StepContext, event: EventOf<'returned'>): void {
  const node = ctx.state.nodes[event.node]
  for (const id of event.leases) {
    const lease = findLeaseHeldBy(ctx, id, event.node)
    if (lease?.away === undefined || node === undefined) continue
    restoreLease(ctx, lease)
    updateNode(ctx, node, { present: true, paused: undefined })
    const task = ctx.state.tasks[lease.task]
    // A node with a buffer may have finished the task while it was away.
    if (node.bufferLimit !== undefined) updateLease(ctx, lease, { returnedAt: ctx.now })
    else if (task?.status === 'open') cancelSurplusReplicas(ctx, task, lease)
    evaluateTask(ctx, lease.task)
  }
}

/**
 * After a restart, repeats pending reveal requests, checks, disputes and settlements. Uncommitted leases stay valid, because
 * their workers still hold them; heartbeats show whether any were lost.
 */
function resumed(ctx: StepContext): void {
  const { state } = ctx
  discountOutage(ctx, Math.max(0, ctx.now - (state.advancedAt ?? ctx.now)))
  // No task could advance while the requester was down.
  if (state.phase === 'running') restartStallTimeout(ctx)
  for (const lease of state.leases.values()) {
    if (lease.stage === 'revealed') ctx.verification.arbiter.onRevealed?.(ctx, lease)
    if (lease.stage === 'asked') requestReveal(ctx, lease)
  }
  for (const index in state.active) {
    const leases = disputingLeasesOf(state.tasks[Number(index)])
    if (leases !== null) ctx.effects.push({ type: 'dispute', task: Number(index), leases })
  }
  const run = state.referee.running
  if (run) ctx.effects.push({ type: 'referee', ...run })
  for (const task of state.referee.parallel ?? []) ctx.effects.push({ type: 'referee', task })
  for (const [lease, settlement] of Object.entries(state.unsettled)) {
    ctx.effects.push({ type: 'settle', lease: lease as LeaseId, ...settlement })
  }
}

/** Ends the campaign once every task is decided, no accepted result awaits re-examination, and no reveal is outstanding. */
function finish(ctx: StepContext): void {
  const { state } = ctx
  if (state.phase !== 'running' || state.open > 0) return
  if (state.referee.reviewFrom !== undefined) return
  for (const lease of state.leases.values()) if (lease.stage === 'live') cancelStraggler(ctx, lease)
  if (state.leases.size > 0) return
  // A campaign whose tasks were all decided in time is finished, even if the last reveal came after the deadline.
  const isExpired = state.tasks.some(
    ({ outcome }) => outcome?.kind === 'undecidable' && outcome.reason.startsWith(DEADLINE_PASSED_REASON),
  )
  const decided = isExpired ? 'expired' : 'finished'
  updateCampaign(ctx, { phase: state.cancelled === undefined ? decided : 'cancelled' })
  ctx.effects.push({ type: 'finished' })
}

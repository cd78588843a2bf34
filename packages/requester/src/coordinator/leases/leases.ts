import { classifyFailure, isVolunteerLimitCode } from '@askee/compute-protocol/failure-codes'
import type { LeaseId, NodeId } from '@askee/core'
import {
  classifyLeaseLoss,
  hasConsentEnded,
  isBlamelessLoss,
  type LeaseLossCategory,
} from '../state/blame.ts'
import type { StepContext } from '../state/context.ts'
import { isCredible } from '../state/credibility.ts'
import type { LeaseRecord, NodeRecord, SettlementRecord } from '../state/state.ts'
import type { TaskRecord } from '../state/task.ts'
import { MAX_ABSENCE_WAIT, MAX_RESERVATION } from '../state/timing.ts'
import { putEntry, putLease, updateLease, updateNode, updateTask, updateTaskPart } from '../state/updates.ts'
import { startOf } from '../state/votes.ts'
import { keepsWaitingLeases } from './buffers.ts'
import {
  attemptsUsedByFailure,
  isFailurePlausible,
  isFarOverTimeLimit,
  recordEmptyDraw,
  recordFailure,
} from './failures.ts'
import { recordLostWork } from './losses.ts'
import { isReconnecting, wasTransferring } from './outages.ts'
import { backOffAfterFailure, backOffBusyNode, penalizeNode } from './pool.ts'

/** Creates a lease, and emits its assignment to the node. */
export function issueLease(
  ctx: StepContext,
  id: LeaseId,
  task: TaskRecord,
  node: NodeRecord,
  flags: Pick<LeaseRecord, 'isAuditor' | 'isDrawn' | 'isProbe'>,
): LeaseRecord {
  const { wallTime, policy } = ctx.state.config
  const { consent, engine, site } = node
  const { index } = task
  const record: LeaseRecord = {
    id,
    task: index,
    node: node.id,
    engine,
    consent,
    issued: ctx.now,
    stage: 'live',
    commitment: null,
    committedAt: 0,
    askedAt: 0,
    vote: null,
    receipt: null,
    ...flags,
    ...(site && { site }),
    ...(node.inFlight >= node.slots && keepsWaitingLeases(node) && { isWaiting: true }),
  }
  putLease(ctx, id, record)
  updateTask(ctx, task, { replicas: task.replicas + 1 })
  updateNode(ctx, node, { inFlight: node.inFlight + 1 })
  const expiresIn = wallTime * Math.ceil(node.inFlight / node.slots) + policy.leaseSlack
  ctx.effects.push({ type: 'assign', node: node.id, consent, lease: id, task: index, expiresIn })
  return record
}

/** Returns the lease only if this node holds it, so that a node's messages cannot affect other nodes' leases. */
export function findLeaseHeldBy(ctx: StepContext, lease: LeaseId, node: NodeId): LeaseRecord | undefined {
  const record = ctx.state.leases.get(lease)
  return record?.node === node ? record : undefined
}

/** Stops monitoring a lease that has committed or ended, and subtracts the lease from its node's count of uncommitted leases. */
export function releaseLeaseSlot(ctx: StepContext, lease: LeaseRecord): void {
  if (lease.stage === 'live' || lease.away) ctx.effects.push({ type: 'unwatch', lease: lease.id })
  if (lease.stage === 'live' && !lease.away) changeLoad(ctx, lease.node, -1)
}

function changeLoad(ctx: StepContext, id: NodeId, by: 1 | -1): void {
  const node = ctx.state.nodes[id]
  if (node === undefined) return
  updateNode(ctx, node, { inFlight: node.inFlight + by, isBehind: undefined })
}

/** @param reason why the lease was lost */
function removeLease(ctx: StepContext, lease: LeaseRecord, reason?: string): void {
  releaseLeaseSlot(ctx, lease)
  putLease(ctx, lease.id, undefined)
  const task = ctx.state.tasks[lease.task]
  if (task === undefined) return
  updateTask(ctx, task, { leases: task.leases.filter((id) => id !== lease.id) })
  if (lease.isDrawn && lease.vote === null) recordEmptyDraw(ctx, task, reason)
}

/**
 * Removes a lost lease. If its node is only unreachable or frozen and the task is undecided, the lease becomes an away lease
 * instead, because the node may return. In both cases the caller must re-evaluate the task, which may need another replica.
 * @param blame overrides the classification derived from `cause`
 */
export function handleLostLease(
  ctx: StepContext,
  lease: LeaseRecord,
  cause: string,
  blame: LeaseLossCategory = classifyLeaseLoss(cause),
): void {
  const task = ctx.state.tasks[lease.task]
  const node = ctx.state.nodes[lease.node]
  const isExcused =
    lease.progress !== undefined ||
    node?.bufferLimit !== undefined ||
    isReconnecting(ctx) ||
    wasTransferring(ctx, lease)
  const reported = isFailurePlausible(ctx, lease, cause) ? cause : 'implausible-failure'
  const reason = blame === 'away' && cause !== 'frozen' && isExcused ? 'interrupted' : reported
  const sparesNode = blame === 'failure' && isTaskAtFault(ctx, lease, reason)
  const isNewLoss = !lease.away
  const isRecalled = reason === 'compute/queued' && lease.recalledAt !== undefined
  if (blame === 'away' && task?.status === 'open' && !lease.isProbe)
    setAway(ctx, task, lease, reason === 'frozen')
  else {
    if (lease.commitment !== null && node !== undefined) updateNode(ctx, node, { isSecretive: true })
    if (task?.status === 'open' && classifyFailure(reason) === undefined)
      recordLostWork(ctx, (lease.progress?.cpuTime ?? 0) - (task.checkpoints.agreed?.cpuTime ?? 0))
    removeLease(ctx, lease, reason)
  }
  if (task !== undefined) {
    if (isRecalled && !lease.isDrawn) updateTask(ctx, task, { replicas: task.replicas - 1 })
    recordFailure(ctx, task, lease, reason)
    const attempts = attemptsUsedByLoss(ctx, lease, reason, blame)
    if (attempts > 0) backOffAfterFailure(ctx, task, lease, attempts)
  }
  if (node !== undefined) {
    if (task !== undefined && blame === 'misfit') {
      updateTaskPart(ctx, task, 'attempts', {
        misfits: { ...task.attempts.misfits, [node.id]: node.consent },
      })
      if (!isVolunteerLimitCode(reason)) updateNode(ctx, node, { cramped: true })
    }
    // Without a spare lease, the node does not get the task back.
    if (isRecalled) updateNode(ctx, node, { window: Math.min(node.window, node.slots) })
    else if (blame === 'away') {
      if (isNewLoss && !isBlamelessLoss(reason)) penalizeNode(ctx, node)
    } else if (blame !== 'none' && !sparesNode) {
      if (blame === 'rest' || isBlamelessLoss(reason)) backOffBusyNode(ctx, node)
      else penalizeNode(ctx, node)
    }
    // A node without consent gets no more requests. It offers again once it has a new consent.
    if (reason.startsWith('consent/') && blame === 'none') {
      updateNode(ctx, node, { present: false })
      if (reason === 'consent/suspended') updateNode(ctx, node, { paused: true })
      else if (hasConsentEnded(reason)) updateNode(ctx, node, { unconsented: true })
    }
  }
  if (!isNewLoss) return
  ctx.effects.push({ type: 'lease-lost', task: lease.task, node: lease.node, lease: lease.id, reason })
}

/** Whether a failure is no reason to back its node off: the task failed there before, or ran on a credible node for as long as a backoff. */
function isTaskAtFault(ctx: StepContext, lease: LeaseRecord, reason: string): boolean {
  const { tasks, nodes, config } = ctx.state
  if (classifyFailure(reason) === undefined) return false
  if (tasks[lease.task]?.attempts.failures?.[lease.node] !== undefined) return true
  return isCredible(nodes[lease.node]) && ctx.now - startOf(lease) >= config.policy.backoffCap
}

/** How many of its node's attempts at the task a lost lease uses up. */
function attemptsUsedByLoss(
  ctx: StepContext,
  lease: LeaseRecord,
  reason: string,
  blame: LeaseLossCategory,
): number {
  // A node that has ignored the time limit would only hold up the task again.
  if (blame === 'failure')
    return attemptsUsedByFailure(isFarOverTimeLimit(ctx.state, lease) ? 'fault/wall-time' : reason)
  // An excuse for not revealing a result costs as much time as no response.
  return Number(lease.commitment !== null && (blame === 'rest' || reason.startsWith('consent/')))
}

function setAway(ctx: StepContext, task: TaskRecord, lease: LeaseRecord, isFrozen: boolean): void {
  if (lease.away) return
  if (isFrozen) updateLease(ctx, lease, { frozen: true })
  if (lease.stage === 'live' && lease.progress !== undefined) {
    // Waits as long as a replacement would need to catch up. A frozen task usually continues soon, so it gets longer.
    const saved = isFrozen ? 0 : (task.checkpoints.agreed?.cpuTime ?? 0)
    updateLease(ctx, lease, {
      awaitedUntil: ctx.now + Math.min(MAX_ABSENCE_WAIT, lease.progress.cpuTime - saved),
    })
  }
  if (ctx.state.nodes[lease.node]?.bufferLimit !== undefined)
    updateLease(ctx, lease, {
      replaceableAt: lease.awaitedUntil ?? ctx.now,
      awaitedUntil: ctx.now + MAX_RESERVATION,
    })
  if (lease.stage === 'live') changeLoad(ctx, lease.node, -1)
  else {
    // The reveal is requested again when the node returns. Until then only heartbeats show whether it has the result.
    updateLease(ctx, lease, { stage: 'committed' })
    ctx.effects.push({ type: 'watch', lease: lease.id, node: lease.node })
  }
  updateLease(ctx, lease, { away: true })
}

/** Makes an away lease active again after its node has returned. The caller must then re-evaluate the lease's task. */
export function restoreLease(ctx: StepContext, lease: LeaseRecord): void {
  if (!lease.away) return
  if (lease.stage === 'live') changeLoad(ctx, lease.node, 1)
  else ctx.effects.push({ type: 'unwatch', lease: lease.id })
  clearAwayState(ctx, lease)
}

export function clearAwayState(ctx: StepContext, lease: LeaseRecord): void {
  updateLease(ctx, lease, {
    away: undefined,
    awaitedUntil: undefined,
    replaceableAt: undefined,
    recalledAt: undefined,
    frozen: undefined,
  })
}

/** Ends a lease and emits the settlement for its worker. */
export function settleLease(
  ctx: StepContext,
  lease: LeaseRecord,
  outcome: SettlementRecord['outcome'],
): void {
  const credit = outcome === 'accepted' && lease.vote !== null ? lease.vote.fuel : '0'
  removeLease(ctx, lease)
  if (lease.isSettled) {
    const isForfeit = outcome === 'rejected' || ctx.state.nodes[lease.node]?.accused
    if (isForfeit) addCredit(ctx, lease.node, -BigInt(lease.vote?.fuel ?? 0))
    return
  }
  const settlement: SettlementRecord = { node: lease.node, outcome, credit, receipt: lease.receipt }
  putEntry(ctx, 'settlement', lease.id, settlement)
  addCredit(ctx, lease.node, BigInt(credit))
  ctx.effects.push({ type: 'settle', lease: lease.id, ...settlement })
}

function addCredit(ctx: StepContext, node: NodeId, fuel: bigint): void {
  if (fuel === 0n) return
  putEntry(ctx, 'credit', node, (BigInt(ctx.state.credit[node] ?? '0') + fuel).toString())
}

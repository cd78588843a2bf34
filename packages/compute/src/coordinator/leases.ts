import type { LeaseId, Milliseconds, NodeId } from '@askee/core'
import { classifyLeaseLoss, isBlamelessLoss, type LeaseLossCategory } from './blame.ts'
import type { StepContext } from './context.ts'
import { isVolunteerLimitCode, recordFailure } from './failures.ts'
import { backOffAfterFailure, backOffBusyNode, penalizeNode, setPresence } from './pool.ts'
import type { LeaseRecord, NodeRecord, SettlementRecord, TaskRecord } from './state.ts'

/** How long a task waits at most for an unreachable or frozen node before the task is also assigned to another node. */
const MAX_ABSENCE_WAIT: Milliseconds = 600_000

/** Creates a lease, and emits its assignment to the node. */
export function issueLease(
  { state, now, changes, effects }: StepContext,
  id: LeaseId,
  index: number,
  node: NodeRecord,
  flags?: Pick<LeaseRecord, 'isAuditor' | 'isProbe'>,
): LeaseRecord {
  const { wallTime, policy } = state.config
  const { consent, engine } = node
  const task = state.tasks[index] as TaskRecord
  const record: LeaseRecord = {
    id,
    task: index,
    node: node.id,
    engine,
    consent,
    issued: now,
    stage: 'live',
    commitment: null,
    committedAt: 0,
    askedAt: 0,
    vote: null,
    receipt: null,
    ...flags,
  }
  state.leases.set(id, record)
  task.replicas++
  node.inFlight++
  changes.add(`lease/${id}`).add(`task/${index}`).add(`node/${node.id}`)
  const expiresIn = wallTime * Math.ceil(node.inFlight / node.slots) + policy.leaseSlack
  effects.push({ type: 'assign', node: node.id, consent, lease: id, task: index, expiresIn })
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
  node.inFlight += by
  delete node.isBehind
  ctx.changes.add(`node/${id}`)
}

function removeLease(ctx: StepContext, lease: LeaseRecord): void {
  releaseLeaseSlot(ctx, lease)
  ctx.state.leases.delete(lease.id)
  const task = ctx.state.tasks[lease.task]
  if (task !== undefined) task.leases = task.leases.filter((id) => id !== lease.id)
  ctx.changes.add(`lease/${lease.id}`).add(`task/${lease.task}`)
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
  const isInterrupted = blame === 'away' && cause !== 'frozen' && lease.progress !== undefined
  const reason = isInterrupted ? 'interrupted' : cause
  const task = ctx.state.tasks[lease.task]
  const node = ctx.state.nodes[lease.node]
  const isNewLoss = !lease.away
  if (blame === 'away' && task?.outcome === null) setAway(ctx, task, lease, reason === 'frozen')
  else {
    markWithholder(ctx, lease)
    removeLease(ctx, lease)
  }
  if (task !== undefined) recordFailure(ctx, task, lease, reason)
  if (task !== undefined && blame === 'failure') backOffAfterFailure(ctx, task, lease, reason)
  if (node !== undefined) {
    if (task !== undefined && blame === 'misfit') {
      task.misfits = { ...task.misfits, [node.id]: node.consent }
      if (!isVolunteerLimitCode(reason)) node.cramped = true
      ctx.changes.add(`task/${lease.task}`).add(`node/${node.id}`)
    }
    if (blame === 'away') {
      if (isNewLoss && !isBlamelessLoss(reason)) penalizeNode(ctx, node)
    } else if (blame === 'rest' || isBlamelessLoss(reason)) backOffBusyNode(ctx, node)
    else if (blame !== 'none') penalizeNode(ctx, node)
    // A node without consent gets no more requests. It offers again once it has a new consent.
    if (reason.startsWith('consent/') && blame === 'none') {
      setPresence(ctx.state, node, false)
      if (reason === 'consent/suspended') node.paused = true
      ctx.changes.add(`node/${node.id}`)
    }
  }
  if (!isNewLoss) return
  ctx.effects.push({ type: 'lease-lost', task: lease.task, node: lease.node, lease: lease.id, reason })
}

/**
 * Marks a node that committed to a result but never revealed it. From then on, the node's tasks are always replicated.
 * Otherwise a cheater could notice a spot check by the late reveal request, and disconnect to avoid being caught.
 */
function markWithholder({ state, changes }: StepContext, { node: id, commitment }: LeaseRecord): void {
  const node = state.nodes[id]
  if (state.config.adaptive === undefined || commitment === null || node === undefined) return
  node.isSecretive = true
  changes.add(`node/${id}`)
}

function setAway(ctx: StepContext, task: TaskRecord, lease: LeaseRecord, isFrozen: boolean): void {
  if (lease.away) return
  if (isFrozen) lease.frozen = true
  if (lease.stage === 'live' && lease.progress !== undefined) {
    // Waits as long as a replacement would need to catch up. A frozen task usually continues soon, so it gets longer.
    const saved = isFrozen ? 0 : (task.agreedCheckpoint?.cpuTime ?? 0)
    lease.awaitedUntil = ctx.now + Math.min(MAX_ABSENCE_WAIT, lease.progress.cpuTime - saved)
  }
  if (lease.stage === 'live') changeLoad(ctx, lease.node, -1)
  else {
    // The reveal is requested again when the node returns. Until then only heartbeats show whether it has the result.
    lease.stage = 'committed'
    ctx.effects.push({ type: 'watch', lease: lease.id, node: lease.node })
  }
  lease.away = true
  ctx.changes.add(`lease/${lease.id}`)
}

/** Makes an away lease active again after its node has returned. The caller must then re-evaluate the lease's task. */
export function restoreLease(ctx: StepContext, lease: LeaseRecord): void {
  if (!lease.away) return
  if (lease.stage === 'live') changeLoad(ctx, lease.node, 1)
  else ctx.effects.push({ type: 'unwatch', lease: lease.id })
  clearAwayState(lease)
  ctx.changes.add(`lease/${lease.id}`)
}

export function clearAwayState(lease: LeaseRecord): void {
  delete lease.away
  delete lease.awaitedUntil
  delete lease.frozen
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
  ctx.state.unsettled[lease.id] = settlement
  ctx.changes.add(`settlement/${lease.id}`)
  addCredit(ctx, lease.node, BigInt(credit))
  ctx.effects.push({ type: 'settle', lease: lease.id, ...settlement })
}

function addCredit({ state, changes }: StepContext, node: NodeId, fuel: bigint): void {
  if (fuel === 0n) return
  state.credit[node] = (BigInt(state.credit[node] ?? '0') + fuel).toString()
  changes.add(`credit/${node}`)
}

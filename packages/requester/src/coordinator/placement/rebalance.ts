import type { NodeId } from '@askee/core'
import { fairLeasesPerSlot, fullBufferSize, tasksWithinConsent } from '../leases/buffers.ts'
import { isLagging, isLate, typicalTurnaround } from '../leases/lateness.ts'
import { isReconnecting } from '../leases/outages.ts'
import { canTakeTaskNow, isNodeAvailable, isSaturated, SPARE_LEASE_WAIT } from '../leases/pool.ts'
import { releaseLastReplica } from '../leases/replicas.ts'
import { limitClaimedSlots } from '../leases/slots.ts'
import { isRecallable, isRecallIgnored, recallLease } from '../leases/waiting-leases.ts'
import type { StepContext } from '../state/context.ts'
import { isCredible } from '../state/credibility.ts'
import type { EventOf, NodeFilter } from '../state/events.ts'
import type { LeaseRecord, NodeRecord } from '../state/state.ts'
import type { OpenTask } from '../state/task.ts'
import { updateLease } from '../state/updates.ts'
import { leasesOf } from '../state/votes.ts'
import { drawAuditEarly } from '../verification/audits.ts'
import { evaluateTask } from '../verification/decision.ts'
import { filterBackups, isChecked } from './assignment.ts'
import { backUpSlowReplica } from './backups.ts'

/** Maximum idle nodes considered for one task. */
const SAMPLE_SIZE = 64
/** A buffer is cut back to its fair share once it holds this multiple of it. */
const EXCESS_FACTOR = 2

/** The number of free slots of each idle node. */
type FreeSlots = ReadonlyMap<NodeRecord['id'], number>

/**
 * Finds work for the slots that an assignment round left idle, and then fills the buffers. It visits all leases, so
 * `CoordinatorPacer` makes it rarer as they grow. The verification policy chooses the node of every new replica.
 */
export function rebalance(ctx: StepContext, event: EventOf<'assign'>): void {
  const { state, now, verification } = ctx
  const { reconnecting } = event
  const nodes = Object.values(state.nodes).filter(
    (node) =>
      isNodeAvailable(state, node, now) &&
      !reconnecting?.has(node.id) &&
      // A node that is frozen, or has not yet listed its leases, only seems idle.
      !state.leases.ofNode(node.id).some(({ away }) => away),
  )
  const slotsOf = limitClaimedSlots(nodes)
  // A node with a waiting lease has no use for another, whatever slots it claims.
  const freeSlotsOf = (node: NodeRecord): number =>
    state.leases.ofNode(node.id).some(({ isWaiting }) => isWaiting)
      ? 0
      : Math.min(slotsOf(node), node.window) - node.inFlight
  const idle = new Map(
    nodes.map((node) => [node.id, freeSlotsOf(node)] as const).filter(([, free]) => free > 0),
  )
  if (idle.size > 0) {
    employIdleNodes(ctx, nodes, idle, event.busy)
    verification.assign(ctx, { ...event, entropy: `${event.entropy}/idle` })
  }
  const perSlot = fairLeasesPerSlot(state, nodes, slotsOf)
  const buffers = new Map<NodeRecord['id'], number>()
  for (const node of nodes) {
    if (node.bufferLimit === undefined) continue
    const share = Math.max(node.slots, Math.round(perSlot * slotsOf(node)))
    buffers.set(node.id, Math.min(share, fullBufferSize(state, node), tasksWithinConsent(ctx, node)))
    if (node.inFlight > EXCESS_FACTOR * Math.max(share, node.window)) recallExcess(ctx, node, share)
  }
  if (buffers.size > 0) verification.assign(ctx, { ...event, entropy: `${event.entropy}/buffers`, buffers })
}

/** Recalls the leases that the node would start last. Waiting for an idle slot is too late if the requester is off by then. */
function recallExcess(ctx: StepContext, node: NodeRecord, share: number): void {
  const waiting = ctx.state.leases.ofNode(node.id).filter((lease) => isMovable(ctx, lease, false))
  for (const lease of waiting.sort((a, b) => b.task - a.task).slice(0, node.inFlight - share))
    recallLease(ctx, lease)
}

/** Frees work in the order of what it wastes: leases that have not started, those of absent nodes, and then late ones. */
function employIdleNodes(
  ctx: StepContext,
  nodes: readonly NodeRecord[],
  idle: FreeSlots,
  busy: NodeFilter | undefined,
): void {
  const { state } = ctx
  const isEnding = state.nextFresh === state.config.count
  // While tasks are unassigned, a node is mostly idle because its earlier results await other replicas.
  const indexes = isEnding
    ? Object.keys(state.active).map(Number)
    : [...new Set(idle.keys().flatMap((id) => state.leases.ofNode(id).map(({ task }) => task)))]
  const isFull = isSaturated(nodes)
  const isDraining = isEnding && !isFull
  // Lagging nodes are already left out, here and by `takeSlot`.
  const pool = {
    credible: nodes.filter((node) => isCredible(node) && !isLagging(ctx, node.id)),
    isLagging: () => false,
  }
  const openTask = (index: number): OpenTask[] =>
    state.tasks[index]?.status === 'open' ? [state.tasks[index]] : []
  const takeSlot = createSlotAllocator(ctx, idle)
  const leases = indexes.flatMap(openTask).flatMap((task) => leasesOf(state, task))
  // No slot waits for a node that has ignored a recall. Its tasks get backups instead.
  const unresponsive = new Set(leases.filter((lease) => isRecallIgnored(ctx, lease)).map(({ node }) => node))
  // A credible node with nothing to do has found no partners for a new task, so it may take any lease that waits.
  const isPartnerless = !isEnding && pool.credible.some(({ inFlight }) => inFlight === 0)
  const others = isPartnerless ? state.leases.values().filter(({ away }) => !away) : []
  const movable = [...new Set([...leases, ...others])]
    .filter((lease) => isMovable(ctx, lease, isDraining))
    .map((lease) => ({ lease, cost: costOfMoving(ctx, lease) }))
    .sort((a, b) => a.cost - b.cost)
  for (const { lease } of movable) {
    const [task] = openTask(lease.task)
    if (task === undefined) continue
    // A lease that the idle node would not get would be recalled again and again.
    const mayBackUp = filterBackups(ctx, pool, task)
    const isUnfit = (node: NodeRecord): boolean => busy?.has(node.id) || !mayBackUp(node)
    const hasSlot = unresponsive.has(lease.node) || takeSlot(task, lease.away ? undefined : isUnfit)
    if (!hasSlot && (isEnding || !lease.away)) continue
    if (lease.away) {
      // The lease stays valid, because its node may be computing without a connection.
      updateLease(ctx, lease, { awaitedUntil: undefined })
      evaluateTask(ctx, lease.task)
    } else recallLease(ctx, lease)
  }
  const started = leases.filter(
    (lease) =>
      lease.stage === 'live' && !isReconnecting(ctx, lease) && (lease.isDrawn || !isRecallable(ctx, lease)),
  )
  // Nodes that refuse or invent every result are always idle, and a drawn backup would only lengthen another node's queue.
  const unproven = (node: NodeRecord): boolean => isFull && !isCredible(node)
  for (const task of [...new Set(started.map(({ task }) => task))].flatMap(openTask)) {
    if (isDraining && task.replication.kind === 'held' && takeSlot(task)) releaseLastReplica(ctx, task)
    if (isEnding) drawAuditEarly(ctx, task, isDraining)
    const isDrawn = leasesOf(state, task).some((lease) => lease.isDrawn)
    backUpSlowReplica(ctx, task, (minSpeed) => takeSlot(task, isDrawn ? unproven : undefined, minSpeed))
  }
}

function isMovable(ctx: StepContext, lease: LeaseRecord, isDraining: boolean): boolean {
  const { state, now } = ctx
  if (lease.away) {
    if (lease.awaitedUntil === undefined || isReconnecting(ctx)) return false
    // A node that returns for a moment starts a new wait, but its lease still becomes late.
    return now >= (lease.replaceableAt ?? Number.POSITIVE_INFINITY) || isLate(ctx, lease)
  }
  const task = state.tasks[lease.task]
  if (task?.status !== 'open' || !isRecallable(ctx, lease)) return false
  const node = state.nodes[lease.node]
  if (lease.isDrawn && node?.present && (!isDraining || isChecked(ctx, task))) return false
  // A spare lease starts soon. On a machine that is overloaded or serves other campaigns, it would wait at any other node too.
  const spareWait = Math.min(SPARE_LEASE_WAIT, typicalTurnaround(state) ?? SPARE_LEASE_WAIT)
  const isSpare = node?.present && node.inFlight <= node.slots + state.config.policy.prefetch
  return now - lease.issued >= Math.max(state.config.policy.stragglerFloor, isSpare ? spareWait : 0)
}

/** The CPU time that another node would repeat. Among leases that have not started, those that would wait longest cost least. */
function costOfMoving({ state }: StepContext, { node: id, away, progress }: LeaseRecord): number {
  const node = state.nodes[id]
  if (away || node === undefined) return progress?.cpuTime ?? 0
  return node.present ? -node.inFlight / node.slots : -node.queue
}

/** Returns a function that claims a free slot of the fastest timely node that may take the task, and returns whether there was one. */
function createSlotAllocator(
  ctx: StepContext,
  idle: FreeSlots,
): (task: OpenTask, isSkipped?: (node: NodeRecord) => boolean, minSpeed?: number) => boolean {
  const speed = (id: NodeId): number => ctx.state.nodes[id]?.speed ?? 0
  const timely = [...idle].filter(([id]) => !isLagging(ctx, id))
  const free = new Map(timely.sort(([a], [b]) => speed(b) - speed(a)))
  return (task, isSkipped, minSpeed = 0) => {
    for (const [id, slots] of free.entries().take(SAMPLE_SIZE)) {
      if (speed(id) < minSpeed) break
      if (isSkipped?.(ctx.state.nodes[id] as NodeRecord) || !canTakeTaskNow(ctx, task, id)) continue
      if (slots > 1) free.set(id, slots - 1)
      else free.delete(id)
      return true
    }
    return false
  }
}

import type { Milliseconds, NodeId, Timestamp } from '@askee/core'
import type { StepContext } from '../state/context.ts'
import { CREDIBILITY, credibilityOf } from '../state/credibility.ts'
import type { EventOf } from '../state/events.ts'
import type { CoordinatorPolicy, CoordinatorState, LeaseRecord, NodeRecord } from '../state/state.ts'
import type { TaskRecord } from '../state/task.ts'
import { putNode, updateCampaign, updateNode, updateTaskPart } from '../state/updates.ts'
import { limitBuffer } from './buffers.ts'
import { JOB_FILTERS, LASTING_JOB_FILTERS, TASK_FILTERS } from './eligibility.ts'

export type NodeFilter = (node: NodeRecord) => boolean

/** Upper bound on the number of concurrent tasks that a node may advertise. */
const MAX_SLOTS = 64
/** Maximum uncommitted leases per node, even for the fastest nodes. This limits how many tasks one stalled node can block. */
const MAX_WINDOW = 256
/** A worker hands back a lease that has waited this long. A node whose slots become free more rarely gets no spare lease. */
export const SPARE_LEASE_WAIT: Milliseconds = 30_000
/** A lease waits for the previous assignment and commitment, and for its own messages. More leases hide that time. */
const ROUND_TRIPS_PER_TASK = 4
const MAX_ROUND_TRIP: Milliseconds = 2000
/** A node may refuse this often between two results before its backoff grows. */
const USUAL_REFUSALS = 4

/** Registers a node with its capabilities, or updates its record (CMP-10). */
export function registerOffer(ctx: StepContext, event: EventOf<'offered'>): void {
  const { state, now } = ctx
  const known = state.nodes[event.node]
  const slots = Math.min(event.slots, MAX_SLOTS)
  const queue = Math.min(event.queue, MAX_WINDOW)
  const base = Math.min(queue, slots + state.config.policy.prefetch)
  const { count: strikes, last } = event.failures ?? { count: 0, last: 0 }
  const backoffEnd = strikes === 0 ? 0 : last + backoff(state.config.policy, strikes)
  const window = known && Math.max(1, known.window + slots - known.slots)
  if (event.replaces !== null) evictNode(ctx, event.replaces)
  // An offer replaces the node's terms and presence, but not its conduct.
  const { features, cramped, paused, unconsented, isExpelled, ...conduct }: Partial<NodeRecord> = known ?? {}
  const node: NodeRecord = {
    ...conduct,
    id: event.node,
    consent: event.consent,
    consentExpires: event.consentExpires,
    operator: event.operator,
    ...(event.site && { site: event.site }),
    ...(event.host && { host: event.host }),
    reputation: event.reputation,
    engine: event.engine ?? null,
    ...(event.features === undefined || event.features.length === 0 ? {} : { features: event.features }),
    ...(event.predecessors?.length && { predecessors: event.predecessors }),
    slots,
    queue,
    present: true,
    accused: known?.accused ?? event.predecessors?.some((id) => state.nodes[id]?.accused) ?? false,
    inFlight: known?.inFlight ?? 0,
    window: Math.min(queue, window ?? (strikes === 0 ? base : 1)),
    strikes: known?.strikes ?? strikes,
    backoffUntil: known?.backoffUntil ?? backoffEnd,
    ...(cramped && known?.consent === event.consent ? { cramped: true as const } : {}),
  }
  // Nodes repeat their offers, so an unchanged record is not journaled again.
  if (known?.present && isSameRecord(known, node)) return
  if (!known?.present) {
    updateCampaign(ctx, { poolChangedAt: now })
    ctx.effects.push({ type: 'registered', node: event.node })
  }
  putNode(ctx, node.id, node)
}

function isSameRecord(one: NodeRecord, other: NodeRecord): boolean {
  const keys = Object.keys({ ...one, ...other })
  return JSON.stringify(one, keys) === JSON.stringify(other, keys)
}

/** Resets the node's count of verified results. This is no accusation: an honest machine may be slow or short of memory. */
export function clearRecord(ctx: StepContext, id: NodeId): void {
  const node = ctx.state.nodes[id]
  if (node !== undefined && node.verified !== 0) updateNode(ctx, node, { verified: 0 })
}

/** The number of registered nodes. */
export function countNodes({ present, absent }: CoordinatorState): number {
  return present.size + absent.size
}

/** Whether the node's record may be evicted: the node has left, holds no uncommitted lease and is not under suspicion. */
export function canEvictNode(node: NodeRecord): boolean {
  return !node.present && credibilityOf(node) > CREDIBILITY.doubted && node.inFlight === 0
}

function evictNode(ctx: StepContext, id: NodeId): void {
  const { state } = ctx
  const node = Object.hasOwn(state.nodes, id) ? state.nodes[id] : undefined
  if (node === undefined || !canEvictNode(node)) return
  putNode(ctx, id, undefined)
}

/** Whether the node could work for this campaign, now or after a back-off. */
export function isEligibleForCampaign(state: CoordinatorState, node: NodeRecord, now: Timestamp): boolean {
  return !LASTING_JOB_FILTERS.some(({ rejects }) => rejects(node, now, state))
}

/** Whether an absent node could work for this campaign again. */
export function mayReturn({ state, now }: StepContext, id: NodeId): boolean {
  const node = state.nodes[id]
  return node !== undefined && !node.accused && !node.isExpelled && node.consentExpires > now
}

export function isNodeAvailable(state: CoordinatorState, node: NodeRecord, now: Timestamp): boolean {
  return !JOB_FILTERS.some(({ rejects }) => rejects(node, now, state))
}

/** Whether a node that is present passes the filter. */
export function someNodeMatches(ctx: StepContext, fits: NodeFilter): boolean {
  for (const id of ctx.state.present) {
    const node = ctx.state.nodes[id]
    if (node !== undefined && fits(node)) return true
  }
  return false
}

/** Whether some node that passes the filter could be given a replica of the task as soon as it has capacity. */
export function someNodeCanTake(ctx: StepContext, task: TaskRecord, fits: NodeFilter): boolean {
  const { state, now } = ctx
  const canTake: NodeFilter = (node) =>
    isNodeAvailable(state, node, now) && canTakeTaskNow(ctx, task, node.id)
  return someNodeMatches(ctx, (node) => fits(node) && canTake(node))
}

/** Whether the node may get the task, now or after a back-off. */
export function isEligibleForTask(state: CoordinatorState, task: TaskRecord, node: NodeId): boolean {
  return !TASK_FILTERS.some(({ rejects }) => rejects(node, task, state, Number.POSITIVE_INFINITY))
}

/** Whether the node is eligible for the task and not backing off after failing at it. */
export function canTakeTaskNow({ state, now }: StepContext, task: TaskRecord, node: NodeId): boolean {
  return !TASK_FILTERS.some(({ rejects }) => rejects(node, task, state, now))
}

/**
 * Uses up some of a node's attempts at a task. The node may retry after a backoff. After many failures the task itself
 * backs off, so that a task that fails everywhere cannot keep a large pool busy.
 */
export function backOffAfterFailure(
  ctx: StepContext,
  task: TaskRecord,
  { node }: LeaseRecord,
  attempts: number,
): void {
  const { now } = ctx
  const { policy, f } = ctx.state.config
  const failures = (task.attempts.tried[node]?.failures ?? 0) + attempts
  const tried = {
    ...task.attempts.tried,
    [node]: { failures, until: now + backoff(policy, Math.ceil(failures)) },
  }
  const losses = task.attempts.losses + 1
  const beyond = losses - policy.lossFactor * (2 * f + 1)
  const pausedUntil = beyond > 0 ? now + backoff(policy, beyond) : task.attempts.pausedUntil
  updateTaskPart(ctx, task, 'attempts', { tried, losses, pausedUntil })
}

function backoff({ backoffBase, backoffCap }: CoordinatorPolicy, times: number): Milliseconds {
  return Math.min(backoffCap, backoffBase * 2 ** Math.min(times - 1, 30))
}

/** Clears a node's strikes when it commits to a result, and grows or shrinks its lease window depending on how fast it was. */
export function adjustLeaseWindow(ctx: StepContext, node: NodeRecord, took: number, roundTrip = 0): void {
  const working = took - ROUND_TRIPS_PER_TASK * Math.min(MAX_ROUND_TRIP, roundTrip)
  const { policy } = ctx.state.config
  const defaultWindow = Math.min(node.queue, node.slots + policy.prefetch)
  let window = node.strikes > 0 ? Math.max(node.window, defaultWindow) : node.window
  if (took > SPARE_LEASE_WAIT * node.slots) window = Math.min(node.queue, node.slots)
  else if (working <= policy.quickTurnaround) window = Math.min(node.queue, window + 1)
  else if (working > policy.slowTurnaround) window = Math.max(defaultWindow, window - 1)
  updateNode(ctx, node, { window, strikes: 0, cramped: undefined })
  limitBuffer(ctx, node, (node.bufferLimit ?? 0) + node.slots)
}

/** Penalizes a node for a lost lease: shrinks its window to one lease and starts an exponential backoff. */
export function penalizeNode(ctx: StepContext, node: NodeRecord): void {
  const { policy } = ctx.state.config
  limitBuffer(ctx, node, node.inFlight)
  // Leases lost in one batch count as one strike.
  if (node.backoffUntil > ctx.now) return
  const strikes = node.strikes + 1
  updateNode(ctx, node, { strikes, window: 1, backoffUntil: ctx.now + backoff(policy, strikes) })
}

/** Whether the node has lately handed back every lease. */
export function isRefusing({ refusals = 0 }: NodeRecord): boolean {
  return refusals >= USUAL_REFUSALS
}

/** Halves a busy node's window and backs off briefly, without a strike. The backoff grows if the node only ever refuses. */
export function backOffBusyNode(ctx: StepContext, node: NodeRecord): void {
  limitBuffer(ctx, node, node.inFlight)
  const { policy } = ctx.state.config
  // Leases refused in one batch count once.
  const refusals = (node.refusals ?? 0) + (node.backoffUntil > ctx.now ? 0 : 1)
  const delay = refusals > USUAL_REFUSALS ? backoff(policy, refusals - USUAL_REFUSALS) : policy.busyBackoff
  updateNode(ctx, node, {
    refusals,
    window: Math.max(1, Math.floor(node.window / 2)),
    backoffUntil: Math.max(node.backoffUntil, ctx.now + delay),
  })
}

/** Whether the campaign is about to run out of work: all tasks are assigned, and most nodes have no lease waiting. */
export function isDraining(state: CoordinatorState, nodes: readonly NodeRecord[]): boolean {
  return state.nextFresh === state.config.count && !isSaturated(nodes)
}

export function isSaturated(nodes: readonly NodeRecord[]): boolean {
  return nodes.filter(({ inFlight, slots }) => inFlight > slots).length > nodes.length / 2
}

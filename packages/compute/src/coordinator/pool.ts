import type { Milliseconds, NodeId, Timestamp } from '@askee/core'
import type { Context } from './context.ts'
import type { CoordinatorEvent } from './events.ts'
import { attemptsUsedBy, isVolunteerLimit, MAX_ATTEMPTS } from './failures.ts'
import type { CoordinatorPolicy, CoordinatorState, LeaseRecord, NodeRecord, TaskRecord } from './state.ts'

/** Most tasks that a node is believed to run at once, whatever it says. */
const MAX_SLOTS = 64
/** Most leases that a node holds uncommitted, however quick it is: one that then keeps them all holds up so many tasks. */
const MAX_WINDOW = 256
/** Time that a consent must have left where the time limit is only a ceiling: most tasks are shorter, and checkpoints save the rest. */
const MIN_CONSENT_LEFT: Milliseconds = 60_000

/** Registers a node with its capabilities, or renews what is known of it (CMP-10). */
export function offered(ctx: Context, event: CoordinatorEvent & { type: 'offered' }): void {
  const { state, now } = ctx
  const known = state.nodes[event.node]
  const slots = Math.min(event.slots, MAX_SLOTS)
  const queue = Math.min(event.queue, MAX_WINDOW)
  const base = Math.min(queue, slots + state.config.policy.prefetch)
  const { count: strikes, last } = event.failures ?? { count: 0, last: 0 }
  const rested = strikes === 0 ? 0 : last + backoff(state.config.policy, strikes)
  if (event.replaces !== null) forget(ctx, event.replaces)
  const node: NodeRecord = {
    id: event.node,
    consent: event.consent,
    consentExpires: event.consentExpires,
    operator: event.operator,
    reputation: event.reputation,
    engine: event.engine ?? null,
    ...(event.features === undefined || event.features.length === 0 ? {} : { features: event.features }),
    slots,
    queue,
    present: true,
    accused: known?.accused ?? false,
    ...(known?.isProven && { isProven: true }),
    ...(known?.isSecretive && { isSecretive: true }),
    inFlight: known?.inFlight ?? 0,
    window: Math.min(queue, known?.window ?? (strikes === 0 ? base : 1)),
    strikes: known?.strikes ?? strikes,
    backoffUntil: known?.backoffUntil ?? rested,
    ...(known?.cramped === true && known.consent === event.consent ? { cramped: true as const } : {}),
  }
  // Nodes offer themselves at every announcement; the journal need not hold what it holds already.
  if (known?.present && JSON.stringify(known) === JSON.stringify(node)) return
  if (!known?.present) {
    state.poolChangedAt = now
    ctx.changes.add('campaign')
    ctx.effects.push({ type: 'registered', node: event.node })
  }
  state.nodes[event.node] = node
  ctx.changes.add(`node/${event.node}`)
}

/** Nobody's place is freed but of who is gone, holds nothing and was not proven wrong. */
export function isReplaceable(node: NodeRecord): boolean {
  return !node.present && !node.accused && node.inFlight === 0
}

function forget({ state, changes }: Context, id: NodeId): void {
  const node = Object.hasOwn(state.nodes, id) ? state.nodes[id] : undefined
  if (node === undefined || !isReplaceable(node)) return
  delete state.nodes[id]
  changes.add(`node/${id}`)
}

/** Whether the node could work for this campaign, now or after a back-off. */
export function isPotential(state: CoordinatorState, node: NodeRecord, now: Timestamp): boolean {
  const { base, wallTime } = state.config
  return (
    node.present &&
    !node.accused &&
    node.reputation >= state.config.minReputation &&
    node.consentExpires > now + (base === undefined ? wallTime : Math.min(wallTime, MIN_CONSENT_LEFT)) &&
    now < (baseTermsFor(state, node.id)?.deadline ?? Number.POSITIVE_INFINITY)
  )
}

/** The terms of a node that does not know the campaign's extension; undefined if it does, or there is none. */
export function baseTermsFor(
  { config, nodes }: CoordinatorState,
  node: NodeId,
): CoordinatorState['config']['base'] {
  return config.base === undefined || nodes[node]?.features?.includes('long-tasks') ? undefined : config.base
}

/** Whether the node can be given work now. */
export function isAvailable(state: CoordinatorState, node: NodeRecord, now: Timestamp): boolean {
  return isPotential(state, node, now) && now >= node.backoffUntil
}

/** Whether some node of the pool fits. */
export function anyNode(ctx: Context, fits: (node: NodeRecord) => boolean): boolean {
  for (const id in ctx.state.nodes) {
    const node = ctx.state.nodes[id as keyof typeof ctx.state.nodes]
    if (node !== undefined && fits(node)) return true
  }
  return false
}

/** Whether the node may ever have a replica of this task: one vote a node, not again what it failed repeatedly or can never do. */
export function couldTake(state: CoordinatorState, task: TaskRecord, node: NodeId): boolean {
  if ((task.tried[node]?.failures ?? 0) >= MAX_ATTEMPTS) return false
  const misfit = task.misfits?.[node]
  if (misfit !== undefined && misfit === state.nodes[node]?.consent) return false
  return !task.leases.some((lease) => state.leases.get(lease)?.node === node)
}

/** Whether it may have one now: others come first while a node waits after its own failure. */
export function mayTake(state: CoordinatorState, task: TaskRecord, node: NodeId, now: Timestamp): boolean {
  return now >= (task.tried[node]?.until ?? 0) && couldTake(state, task, node)
}

/**
 * The node failed at this task by its own doing. It may try again after a while, and when many failed, the task itself
 * waits: work that fails everywhere must not keep a large pool busy.
 */
export function noteFailure(
  { state, now, changes }: Context,
  task: TaskRecord,
  { node, task: index }: LeaseRecord,
  code: string,
): void {
  const { policy, f } = state.config
  const failures = (task.tried[node]?.failures ?? 0) + attemptsUsedBy(code)
  task.tried[node] = { failures, until: now + backoff(policy, failures) }
  task.losses++
  const beyond = task.losses - policy.lossFactor * (2 * f + 1)
  if (beyond > 0) task.pausedUntil = now + backoff(policy, beyond)
  changes.add(`task/${index}`)
}

/** Under its consent now the node can never do this task: it needs too much disk, memory or time. */
export function noteMisfit(
  { changes }: Context,
  task: TaskRecord,
  index: number,
  node: NodeRecord,
  code: string,
): void {
  task.misfits = { ...task.misfits, [node.id]: node.consent }
  if (!isVolunteerLimit(code)) node.cramped = true
  changes.add(`task/${index}`).add(`node/${node.id}`)
}

function backoff({ backoffBase, backoffCap }: CoordinatorPolicy, times: number): Milliseconds {
  return Math.min(backoffCap, backoffBase * 2 ** Math.min(times - 1, 30))
}

/** A commitment came: the node is alive, and its speed says how much it may hold. */
export function rewardCommit({ state, changes }: Context, node: NodeRecord, turnaround: number): void {
  const { policy } = state.config
  changes.add(`node/${node.id}`)
  const usual = Math.min(node.queue, node.slots + policy.prefetch)
  if (node.strikes > 0) node.window = Math.max(node.window, usual)
  node.strikes = 0
  delete node.cramped
  if (turnaround <= policy.quickTurnaround) node.window = Math.min(node.queue, node.window + 1)
  else if (turnaround > policy.slowTurnaround) {
    node.window = Math.max(usual, node.window - 1)
  }
}

/** A lease came to nothing: the node gets less, and nothing for a while. */
export function strike(ctx: Context, node: NodeRecord): void {
  const { policy } = ctx.state.config
  // Leases lost together, in one batch, are one misfortune.
  if (node.backoffUntil > ctx.now) return
  node.strikes++
  node.window = 1
  node.backoffUntil = ctx.now + backoff(policy, node.strikes)
  ctx.changes.add(`node/${node.id}`)
}

/** The node said it is busy: no blame, a little rest. */
export function rest(ctx: Context, node: NodeRecord): void {
  node.window = Math.max(1, Math.floor(node.window / 2))
  node.backoffUntil = Math.max(node.backoffUntil, ctx.now + ctx.state.config.policy.busyBackoff)
  ctx.changes.add(`node/${node.id}`)
}

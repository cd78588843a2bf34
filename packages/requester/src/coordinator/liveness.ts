import { MAX_HEARTBEAT_INTERVAL } from '@askee/compute-protocol/messages'
import type { LeaseId, Milliseconds, NodeId } from '@askee/core'

interface WatchedLease {
  readonly node: NodeId
  lastSeen: number
  expires: number
  /** When the node first came back after `lastSeen`. A value before `lastSeen` is obsolete. */
  returnedAt?: number
  /**
   * - `sending`: the assignment has no response yet, and is repeated until it has one
   * - `unknown`: the assignment failed or preceded a restart, so the worker may never have received it
   */
  delivery: 'sending' | 'sent' | 'unknown'
  /** Whether the lease has already been reported as silent. */
  silent: boolean
}

/** The start of a node's current period of uninterrupted contact, and the time of its last message. */
interface Contact {
  since: number
  last: number
}

/**
 * The longest heartbeat intervals that a node was given in the current and in the previous period. A shorter interval does not
 * replace a longer one at once: the node may not have received it, and sends separate heartbeats for each consent.
 */
interface GivenIntervals {
  readonly current: Milliseconds
  readonly previous: Milliseconds
  /** The end of the current period, which lasts twice the previous period's interval. */
  readonly until: number
}

/** State of the failure detector, which monitors uncommitted leases and away leases. The state is kept only in memory. */
export interface LivenessState {
  readonly leases: Map<LeaseId, WatchedLease>
  readonly nodes: Map<NodeId, Contact>
  readonly silence: Milliseconds
  readonly intervals: Map<NodeId, GivenIntervals>
  /** The time that is added to the timeouts of each node whose messages were recently late, and when that ends. */
  readonly allowances: Map<NodeId, { readonly time: Milliseconds; readonly until: number }>
  /** Nodes that hold a silent lease and have sent nothing since. Further leases would only be lost too. */
  readonly unresponsive: Set<NodeId>
  /** The total time in which this node could not handle messages. */
  suspended: Milliseconds
}

export interface LostLease {
  readonly lease: LeaseId
  readonly node: NodeId
  /**
   * Why the lease is lost.
   * - `silent`: no message from the node, which may be asleep; the lease stays monitored
   * - `forgotten`: the node is online but no longer has the lease
   * - `undelivered`: the node is online but may never have received the lease
   * - `expired`: heartbeats continued until the lease expired, but no commitment arrived
   */
  readonly reason: 'silent' | 'expired' | 'forgotten' | 'undelivered'
}

/** @param silence how long a node with the default heartbeat period may go without a message before it counts as silent */
export function initialLivenessState(silence: Milliseconds): LivenessState {
  return {
    leases: new Map(),
    nodes: new Map(),
    silence,
    intervals: new Map(),
    allowances: new Map(),
    unresponsive: new Set(),
    suspended: 0,
  }
}

/** Each node of a pool lengthens the heartbeat interval by this much, so that a requester receives ten heartbeats per second. */
const INTERVAL_PER_NODE: Milliseconds = 100
/** The interval is also at least this fraction of the age of the node's oldest lease, up to `LONG_TASK_INTERVAL`. */
const INTERVAL_PER_AGE = 1 / 60
const LONG_TASK_INTERVAL: Milliseconds = 30_000
/** A shorter interval would save little, so workers keep their default period. */
const MIN_INTERVAL: Milliseconds = 4000

/**
 * Returns the interval between the heartbeats of a node with the feature `paced-heartbeats`, or 0 for the default period.
 * @param nodes the size of the pool
 * @param age the time since the node's oldest lease was assigned
 */
export function heartbeatInterval(nodes: number, age: Milliseconds): Milliseconds {
  const interval = Math.max(nodes * INTERVAL_PER_NODE, Math.min(LONG_TASK_INTERVAL, age * INTERVAL_PER_AGE))
  return interval < MIN_INTERVAL ? 0 : Math.min(MAX_HEARTBEAT_INTERVAL, Math.floor(interval))
}

/** Records the interval that a node was given in response to its last message. Its silence timeout grows by two intervals. */
export function allowHeartbeatInterval(
  { intervals, nodes }: LivenessState,
  node: NodeId,
  interval: Milliseconds,
): void {
  const now = nodes.get(node)?.last ?? 0
  const { current, previous, until } = intervals.get(node) ?? { current: 0, previous: 0, until: now }
  if (now < until) intervals.set(node, { current: Math.max(current, interval), previous, until })
  else if (interval === 0 && current === 0) intervals.delete(node)
  else intervals.set(node, { current: interval, previous: current, until: now + 2 * current })
}

/** Like `allowHeartbeatInterval` for a node that has sent no heartbeat, and may still use a longer interval. */
export function allowAtLeast(state: LivenessState, node: NodeId, interval: Milliseconds): void {
  if (interval > (state.intervals.get(node)?.current ?? 0)) allowHeartbeatInterval(state, node, interval)
}

function intervalOf({ intervals }: LivenessState, node: NodeId): Milliseconds {
  const given = intervals.get(node)
  return given === undefined ? 0 : Math.max(given.current, given.previous)
}

function silenceOf(state: LivenessState, node: NodeId): Milliseconds {
  return state.silence + 2 * intervalOf(state, node)
}

/** Limits of an allowance, in multiples of the silence timeout. */
const ALLOWANCE = {
  /** Its maximum: 2 min. */
  max: 24,
  /** A node that sent nothing for longer was absent, not overloaded: 5 min. */
  maxDelay: 60,
  /** How long it lasts after the node's last late message: 10 min. */
  lifetime: 120,
} as const

/** The time that is added to a node's timeouts, because its messages were recently late. */
export function allowanceOf({ allowances }: LivenessState, node: NodeId): Milliseconds {
  return allowances.get(node)?.time ?? 0
}

/** How long a node's lease may go without a confirmation. */
function timeoutOf(state: LivenessState, node: NodeId): Milliseconds {
  return silenceOf(state, node) + allowanceOf(state, node)
}

/** Records that a node still has a lease. A late confirmation extends the node's timeouts by twice the delay. */
function confirmLease(state: LivenessState, lease: WatchedLease, now: number): void {
  const { node, lastSeen, delivery } = lease
  const { silence } = state
  const delay = now - lastSeen - intervalOf(state, node)
  if (delivery !== 'unknown' && delay > silence / 2 && delay <= ALLOWANCE.maxDelay * silence) {
    const time = Math.max(allowanceOf(state, node), Math.min(ALLOWANCE.max * silence, 2 * delay))
    state.allowances.set(node, { time, until: now + ALLOWANCE.lifetime * silence })
  }
  lease.lastSeen = now
  lease.delivery = 'sent'
}

/** Starts monitoring a new lease or an away lease. All times come from the monotonic clock. */
export function monitorLease(
  state: LivenessState,
  lease: LeaseId,
  node: NodeId,
  now: number,
  expires: number,
  delivery: WatchedLease['delivery'] = 'sent',
): void {
  state.leases.set(lease, { node, lastSeen: now, expires, delivery, silent: false })
}

/** Whether the lease's assignment was sent, and neither a response nor a heartbeat has confirmed it. */
export function isBeingSent({ leases }: LivenessState, id: LeaseId): boolean {
  return leases.get(id)?.delivery === 'sending'
}

/** Records the outcome of a lease's assignment. */
export function recordDelivery(
  state: LivenessState,
  id: LeaseId,
  outcome: 'sent' | 'unknown',
  now: number,
): void {
  const lease = state.leases.get(id)
  if (lease?.delivery !== 'sending') return
  if (outcome === 'sent') confirmLease(state, lease, now)
  else lease.delivery = outcome
}

/** Stops monitoring a lease that committed, returned or ended. */
export function stopMonitoring(state: LivenessState, lease: LeaseId): void {
  state.leases.delete(lease)
}

/** A renewal moves a lease's expiry at most this far into the future. */
const MAX_RENEWAL: Milliseconds = 600_000

/** Postpones a lease's expiry by `by` after its task made progress, so that a slow or throttled machine keeps the lease. */
export function renewLease(state: LivenessState, id: LeaseId, by: Milliseconds, now: number): void {
  const lease = state.leases.get(id)
  if (lease !== undefined)
    lease.expires = Math.max(lease.expires, Math.min(lease.expires + by, now + MAX_RENEWAL))
}

/** Postpones a lease's expiry by the time that it has waited for its data. */
export function extendLease(state: LivenessState, id: LeaseId, by: Milliseconds): void {
  const lease = state.leases.get(id)
  if (lease !== undefined) lease.expires += by
}

/** The monotonic time without this node's own stalls, which do not count against a worker. */
export function activeTimeOf({ suspended }: LivenessState, now: number): Milliseconds {
  return now - suspended
}

export function recordContact(state: LivenessState, node: NodeId, now: number): void {
  const { nodes } = state
  const contact = nodes.get(node)
  state.unresponsive.delete(node)
  if (contact === undefined || now - contact.last >= silenceOf(state, node))
    nodes.set(node, { since: now, last: now })
  else contact.last = now
}

/** Whether the node sent a message within the silence timeout. */
export function isInContact(state: LivenessState, node: NodeId, now: number): boolean {
  const contact = state.nodes.get(node)
  return contact !== undefined && now - contact.last < silenceOf(state, node)
}

/** Records a heartbeat that lists these leases. Leases of other nodes are ignored. */
export function recordHeartbeat(
  state: LivenessState,
  node: NodeId,
  leases: readonly LeaseId[],
  now: number,
): void {
  recordContact(state, node, now)
  for (const id of leases) {
    const lease = state.leases.get(id)
    if (lease?.node !== node) continue
    // A machine that slept has as much time left as before.
    if (now - lease.lastSeen >= timeoutOf(state, node)) lease.expires += now - lease.lastSeen
    confirmLease(state, lease, now)
    lease.silent = false
  }
}

/** Records that the tasks of these leases are frozen. While a task is frozen, its lease neither expires nor counts as silent. */
export function recordFrozenLeases(
  state: LivenessState,
  node: NodeId,
  leases: readonly LeaseId[],
  now: number,
): void {
  recordContact(state, node, now)
  for (const id of leases) {
    const lease = state.leases.get(id)
    if (lease?.node !== node) continue
    lease.expires += now - lease.lastSeen
    confirmLease(state, lease, now)
  }
}

/** Restarts the timeouts of a node's leases after it has reconnected. The time without a connection is not counted. */
export function restartTimeouts(state: LivenessState, leases: readonly LeaseId[], now: number): void {
  for (const id of leases) {
    const lease = state.leases.get(id)
    if (lease === undefined) continue
    lease.expires += now - lease.lastSeen
    lease.lastSeen = now
  }
}

/** Extends all timeouts by `span`, the time for which this node was suspended or overloaded and could not handle heartbeats. */
export function extendTimeoutsAfterSleep(state: LivenessState, span: Milliseconds, now: number): void {
  state.suspended += span
  // A node that sent a message after the wake-up must not get a timestamp in the future.
  const later = (time: number): number => Math.min(now, time + span)
  for (const contact of state.nodes.values()) {
    contact.since = later(contact.since)
    contact.last = later(contact.last)
  }
  for (const lease of state.leases.values()) {
    lease.lastSeen = later(lease.lastSeen)
    lease.expires += span
    if (lease.returnedAt !== undefined) lease.returnedAt = later(lease.returnedAt)
  }
}

/**
 * Returns the leases that are now lost. A silent lease is returned only once, until a heartbeat lists it again.
 * @param reconnecting nodes that still have time to reconnect after a restart of the requester
 */
export function findLostLeases(
  state: LivenessState,
  now: number,
  reconnecting?: Pick<ReadonlySet<NodeId>, 'has'>,
): LostLease[] {
  const lost: LostLease[] = []
  const withSilentLease = new Set<NodeId>()
  for (const [node, { until }] of state.allowances) if (now >= until) state.allowances.delete(node)
  for (const [id, lease] of state.leases) {
    const { node, delivery } = lease
    if (reconnecting?.has(node)) continue
    if (now - lease.lastSeen < timeoutOf(state, node)) {
      if (now < lease.expires + allowanceOf(state, node)) continue
      // A node that has fallen silent meanwhile is not blamed.
      if (now - lease.lastSeen >= silenceOf(state, node)) continue
      state.leases.delete(id)
      lost.push({ lease: id, node, reason: 'expired' })
    } else if (isForgotten(state, lease, now)) {
      state.leases.delete(id)
      lost.push({ lease: id, node, reason: delivery === 'unknown' ? 'undelivered' : 'forgotten' })
    } else if (!lease.silent && !isInContact(state, node, now)) {
      lease.silent = true
      lost.push({ lease: id, node, reason: 'silent' })
      // A node without leases sends no heartbeats, so it would never show that it is responsive.
      if (delivery !== 'unknown') state.unresponsive.add(node)
    }
    if (lease.silent && delivery !== 'unknown') withSilentLease.add(node)
  }
  for (const node of state.unresponsive) if (!withSilentLease.has(node)) state.unresponsive.delete(node)
  return lost
}

/** Whether the lease's node has been online for its whole timeout without listing the lease in a heartbeat. */
function isForgotten(state: LivenessState, lease: WatchedLease, now: number): boolean {
  const { node, lastSeen: last, delivery } = lease
  // An assignment may be queued behind other data, while heartbeats pass in the other direction.
  const timeout = timeoutOf(state, node) + (delivery === 'sending' ? ALLOWANCE.max * state.silence : 0)
  const contact = state.nodes.get(node)
  if (contact === undefined) return false
  if (contact.since <= last) return contact.last - last >= timeout
  // A node that came back is given time for its first heartbeat. One without leases sends none, and its offers gain no time.
  if (lease.returnedAt === undefined || lease.returnedAt <= last) lease.returnedAt = contact.since
  return now - lease.returnedAt >= timeout
}

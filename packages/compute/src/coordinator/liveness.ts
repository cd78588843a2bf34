import type { LeaseId, Milliseconds, NodeId } from '@askee/core'

interface WatchedLease {
  readonly node: NodeId
  lastSeen: number
  expires: number
  /** `unknown` if the lease was assigned before a restart, so the worker may never have received it. */
  delivery: 'sent' | 'unknown'
  /** Whether the lease has already been reported as silent. */
  silent: boolean
}

/** The start of a node's current period of uninterrupted contact, and the time of its last message. */
interface Contact {
  since: number
  last: number
}

/** State of the failure detector, which monitors uncommitted leases and away leases. The state is kept only in memory. */
export interface LivenessState {
  readonly leases: Map<LeaseId, WatchedLease>
  readonly nodes: Map<NodeId, Contact>
  readonly silence: Milliseconds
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

/** @param silence how long a lease or node may go without a message before it counts as silent */
export function initialLivenessState(silence: Milliseconds): LivenessState {
  return { leases: new Map(), nodes: new Map(), silence }
}

/**
 * Starts monitoring a new lease or an away lease. All times come from the monotonic clock.
 * @param delivery `unknown` if the lease was assigned before a restart, so that its assignment may never have been sent
 */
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

export function recordContact({ nodes, silence }: LivenessState, node: NodeId, now: number): void {
  const contact = nodes.get(node)
  if (contact === undefined || now - contact.last >= silence) nodes.set(node, { since: now, last: now })
  else contact.last = now
}

/** Whether the node sent a message within the silence timeout. */
export function isInContact({ nodes, silence }: LivenessState, node: NodeId, now: number): boolean {
  const contact = nodes.get(node)
  return contact !== undefined && now - contact.last < silence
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
    if (now - lease.lastSeen >= state.silence) lease.expires += now - lease.lastSeen
    lease.lastSeen = now
    lease.delivery = 'sent'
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
    lease.lastSeen = now
    lease.delivery = 'sent'
  }
}

/** Extends all timeouts by `span`, the time for which this machine was suspended and could not receive heartbeats. */
export function extendTimeoutsAfterSleep(state: LivenessState, span: Milliseconds, now: number): void {
  // A node that sent a message after the wake-up must not get a timestamp in the future.
  const later = (time: number): number => Math.min(now, time + span)
  for (const contact of state.nodes.values()) {
    contact.since = later(contact.since)
    contact.last = later(contact.last)
  }
  for (const lease of state.leases.values()) {
    lease.lastSeen = later(lease.lastSeen)
    lease.expires += span
  }
}

/** Returns the leases that are now lost. A silent lease is returned only once, until a heartbeat lists it again. */
export function findLostLeases(state: LivenessState, now: number): LostLease[] {
  const lost: LostLease[] = []
  for (const [id, lease] of state.leases) {
    const { node, delivery } = lease
    if (now - lease.lastSeen < state.silence) {
      if (now < lease.expires) continue
      state.leases.delete(id)
      lost.push({ lease: id, node, reason: 'expired' })
    } else if (isForgotten(state, lease, now)) {
      state.leases.delete(id)
      lost.push({ lease: id, node, reason: delivery === 'unknown' ? 'undelivered' : 'forgotten' })
    } else if (!lease.silent && !isInContact(state, node, now)) {
      lease.silent = true
      lost.push({ lease: id, node, reason: 'silent' })
    }
  }
  return lost
}

/** Whether the lease's node has been online for the whole `silence` timeout without listing the lease in a heartbeat. */
function isForgotten({ nodes, silence }: LivenessState, lease: WatchedLease, now: number): boolean {
  const { node, lastSeen: last } = lease
  const contact = nodes.get(node)
  if (contact === undefined) return false
  // A node that came back is given time for its first heartbeat; one without leases sends none.
  return contact.since > last ? now - contact.since >= silence : contact.last - last >= silence
}

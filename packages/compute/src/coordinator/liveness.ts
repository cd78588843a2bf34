import type { LeaseId, Milliseconds, NodeId } from '@askee/core'

interface WatchedLease {
  readonly node: NodeId
  heard: number
  expires: number
  /** `unknown`: handed out before a restart, and the worker may never have got it. */
  delivery: 'sent' | 'unknown'
  /** Reported, and waited for. */
  silent: boolean
}

/** When a node was last heard of, and since when that went on without a pause. */
interface Contact {
  since: number
  last: number
}

/** Watches leases until they commit, and those that are away until they come back. Fed by heartbeats and offers, which are not journaled. */
export interface LivenessState {
  readonly leases: Map<LeaseId, WatchedLease>
  readonly nodes: Map<NodeId, Contact>
  readonly silence: Milliseconds
}

export interface LivenessLoss {
  readonly lease: LeaseId
  readonly node: NodeId
  /**
   * - `silent`: nothing is heard of the node, which may be asleep; the lease is watched on
   * - `forgotten`: the node is there and does not have the lease; `undelivered`: and perhaps never had it
   * - `expired`: heard of until its end, and no commitment
   */
  readonly reason: 'silent' | 'expired' | 'forgotten' | 'undelivered'
}

/** @param silence time without a word after which a lease or a node is silent; a few heartbeats */
export function initialLiveness(silence: Milliseconds): LivenessState {
  return { leases: new Map(), nodes: new Map(), silence }
}

/**
 * A lease was handed out, or is away. Times are monotonic.
 * @param delivery `unknown` for a lease from before a restart: it may have been journaled and never sent
 */
export function watch(
  state: LivenessState,
  lease: LeaseId,
  node: NodeId,
  now: number,
  expires: number,
  delivery: WatchedLease['delivery'] = 'sent',
): void {
  state.leases.set(lease, { node, heard: now, expires, delivery, silent: false })
}

/** The lease committed, came back or ended. */
export function unwatch(state: LivenessState, lease: LeaseId): void {
  state.leases.delete(lease)
}

/** How far ahead a renewal puts the end of a lease, at most. */
const MAX_RENEWAL: Milliseconds = 600_000

/** The lease's task advanced, however slowly a throttled machine computes it. */
export function renew(state: LivenessState, id: LeaseId, by: Milliseconds, now: number): void {
  const lease = state.leases.get(id)
  if (lease !== undefined)
    lease.expires = Math.max(lease.expires, Math.min(lease.expires + by, now + MAX_RENEWAL))
}

/** The node gave a sign of life. */
export function contacted({ nodes, silence }: LivenessState, node: NodeId, now: number): void {
  const contact = nodes.get(node)
  if (contact === undefined || now - contact.last >= silence) nodes.set(node, { since: now, last: now })
  else contact.last = now
}

/** Whether the node was heard of lately. */
export function isInContact({ nodes, silence }: LivenessState, node: NodeId, now: number): boolean {
  const contact = nodes.get(node)
  return contact !== undefined && now - contact.last < silence
}

/** A heartbeat listed these leases; those of other nodes are not touched. */
export function heard(state: LivenessState, node: NodeId, leases: readonly LeaseId[], now: number): void {
  contacted(state, node, now)
  for (const id of leases) {
    const lease = state.leases.get(id)
    if (lease?.node !== node) continue
    // A machine that slept has as much time left as before.
    if (now - lease.heard >= state.silence) lease.expires += now - lease.heard
    lease.heard = now
    lease.delivery = 'sent'
    lease.silent = false
  }
}

/** These leases of the node stand still: that takes no time from them, and nobody wonders about their silence. */
export function froze(state: LivenessState, node: NodeId, leases: readonly LeaseId[], now: number): void {
  contacted(state, node, now)
  for (const id of leases) {
    const lease = state.leases.get(id)
    if (lease?.node !== node) continue
    lease.expires += now - lease.heard
    lease.heard = now
    lease.delivery = 'sent'
  }
}

/** This machine stood still for so long and could hear nobody: the time counts for nothing. */
export function standStill(state: LivenessState, span: Milliseconds, now: number): void {
  // Who was heard of since has been heard of now, not later.
  const later = (time: number): number => Math.min(now, time + span)
  for (const contact of state.nodes.values()) {
    contact.since = later(contact.since)
    contact.last = later(contact.last)
  }
  for (const lease of state.leases.values()) {
    lease.heard = later(lease.heard)
    lease.expires += span
  }
}

/** Leases that are lost by now; each is reported once for each silence. */
export function check(state: LivenessState, now: number): LivenessLoss[] {
  const lost: LivenessLoss[] = []
  for (const [id, lease] of state.leases) {
    const { node, delivery } = lease
    if (now - lease.heard < state.silence) {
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

/** Whether the node was there for as long as a lease may be silent, and did not name this one. */
function isForgotten(
  { nodes, silence }: LivenessState,
  { node, heard: last }: WatchedLease,
  now: number,
): boolean {
  const contact = nodes.get(node)
  if (contact === undefined) return false
  // A node that came back is given time for its first heartbeat; one without leases sends none.
  return contact.since > last ? now - contact.since >= silence : contact.last - last >= silence
}

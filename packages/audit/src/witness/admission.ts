import type { Milliseconds, NodeId, Timestamp } from '@askee/core'

/** Once a witness has cosigned a node's log for this long, it no longer evicts that node in favor of an unknown peer. */
export const EVICTION_PROTECTION_AGE_MS: Milliseconds = 86_400_000

export interface WitnessedNode {
  readonly node: NodeId
  /** When this witness first cosigned a checkpoint of the node. `last` is when the witness last did so. */
  readonly first: Timestamp
  readonly last: Timestamp
}

export type WitnessAdmissionDecision =
  { readonly state: 'admitted'; readonly evict: NodeId | null } | { readonly state: 'refused' }

/**
 * Decides whether a witness accepts a new node. If the witness's table is full, also decides which node to evict.
 * - Nodes for which `isProtected` is true are never evicted.
 * - A new node that shares a live consent with the witness may replace any unprotected node.
 * - An unknown peer may replace only a node that has been witnessed for less than a day. So an attacker who creates many
 *   identities can push out only recent arrivals.
 * Among the candidates, the node that has been witnessed for the shortest time is evicted.
 */
export function decideWitnessAdmission(
  entries: readonly WitnessedNode[],
  newcomer: 'stranger' | 'consented',
  limit: number,
  isProtected: (node: NodeId) => boolean,
): WitnessAdmissionDecision {
  if (entries.length < limit) return { state: 'admitted', evict: null }
  let victim: WitnessedNode | undefined
  for (const entry of entries) {
    if (isProtected(entry.node)) continue
    if (newcomer === 'stranger' && witnessedFor(entry) >= EVICTION_PROTECTION_AGE_MS) continue
    if (victim === undefined || evictsBefore(entry, victim)) victim = entry
  }
  return victim === undefined ? { state: 'refused' } : { state: 'admitted', evict: victim.node }
}

const witnessedFor = ({ first, last }: WitnessedNode): Milliseconds => last - first

function evictsBefore(a: WitnessedNode, b: WitnessedNode): boolean {
  return witnessedFor(a) === witnessedFor(b) ? a.last < b.last : witnessedFor(a) < witnessedFor(b)
}

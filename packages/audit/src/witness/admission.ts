import type { Milliseconds, NodeId, Timestamp } from '@askee/core'

const DAY: Milliseconds = 86_400_000

/** Once a node's log has been witnessed for this long, an unknown peer cannot evict it from the witness's table. */
export const EVICTION_PROTECTION_AGE_MS: Milliseconds = DAY

export interface WitnessedNode {
  readonly node: NodeId
  /** When this witness first cosigned a checkpoint of that node. `last` is the most recent time. */
  readonly first: Timestamp
  readonly last: Timestamp
}

export type WitnessAdmission =
  | { readonly state: 'admitted'; readonly evict: NodeId | null }
  | { readonly state: 'refused' }

/**
 * Decides whether a witness accepts a new node and, if its table is full, which node it evicts.
 * - Nodes for which `isProtected` is true are never evicted.
 * - A new node that shares a live consent with the witness may evict any unprotected node.
 * - An unknown peer may evict only nodes witnessed for less than a day, so mass-created identities evict only recent arrivals.
 * Among the candidates, the node witnessed for the shortest time is evicted.
 */
export function decideWitnessAdmission(
  entries: readonly WitnessedNode[],
  newcomer: 'stranger' | 'consented',
  limit: number,
  isProtected: (node: NodeId) => boolean,
): WitnessAdmission {
  if (entries.length < limit) return { state: 'admitted', evict: null }
  let victim: WitnessedNode | undefined
  for (const entry of entries) {
    if (isProtected(entry.node)) continue
    if (newcomer === 'stranger' && witnessedFor(entry) >= EVICTION_PROTECTION_AGE_MS) continue
    if (victim === undefined || evictsBefore(entry, victim)) victim = entry
  }
  return victim === undefined ? { state: 'refused' } : { state: 'admitted', evict: victim.node }
}

function witnessedFor({ first, last }: WitnessedNode): Milliseconds {
  return last - first
}

function evictsBefore(a: WitnessedNode, b: WitnessedNode): boolean {
  return witnessedFor(a) === witnessedFor(b) ? a.last < b.last : witnessedFor(a) < witnessedFor(b)
}

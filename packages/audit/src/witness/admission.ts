import type { Milliseconds, NodeId, Timestamp } from '@askee/core'

const DAY: Milliseconds = 86_400_000

/** A node witnessed for at least this long cannot be evicted by an unknown peer. */
export const ESTABLISHED_AFTER: Milliseconds = DAY

/** A node whose logs this node witnesses. */
export interface WitnessedNode {
  readonly node: NodeId
  /** When this node first and last cosigned one of its checkpoints. */
  readonly first: Timestamp
  readonly last: Timestamp
}

export type Admission =
  | { readonly state: 'admitted'; readonly evict: NodeId | null }
  | { readonly state: 'refused' }

/**
 * Decides whether to witness a new node, and which node to evict for it. Ids are free and every applicant is
 * connected, so neither fact earns a slot.
 * - Nodes with a live consent or a connection are never evicted (`isProtected`).
 * - An unknown peer evicts only nodes witnessed for less than `ESTABLISHED_AFTER`, so a flood of ids evicts
 *   itself.
 * - A node with a live consent evicts any unprotected node.
 *
 * The node witnessed for the shortest time is evicted first.
 */
export function admit(
  entries: readonly WitnessedNode[],
  newcomer: 'stranger' | 'consented',
  limit: number,
  isProtected: (node: NodeId) => boolean,
): Admission {
  if (entries.length < limit) return { state: 'admitted', evict: null }
  let victim: WitnessedNode | undefined
  for (const entry of entries) {
    if (isProtected(entry.node)) continue
    if (newcomer === 'stranger' && witnessedFor(entry) >= ESTABLISHED_AFTER) continue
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

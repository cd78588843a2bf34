import type { NodeId, Timestamp } from '@askee/core'
import type { Database } from '@askee/store'
import type { Proof } from './proof.ts'

/** Maximum number of stored proofs. There is at most one per node. */
export const MAX_PROOFS = 1000

export interface ProofTable {
  has(node: NodeId, now: Timestamp): boolean
  /** Nodes with a proof that is valid at `now`, newest first. */
  nodes(now: Timestamp): readonly NodeId[]
  /** The encoded proofs against these nodes. */
  read(nodes: readonly NodeId[]): readonly Uint8Array[]
  /**
   * Whether the table has space left. When the table is full, the caller must drop proofs about nodes that never worked for this
   * node. Otherwise an attacker could evict real proofs by creating many identities and publishing a proof against each.
   */
  hasCapacity(now: Timestamp): boolean
  /** Stores a proof. If the table is full, evicts the proof that expires first. */
  put(proof: Proof, until: Timestamp, now: Timestamp): void
}

/** Opens the proof table in a database that was opened with `TRUST_MIGRATIONS`. */
export function openProofTable(database: Database): ProofTable {
  const select = database.prepare('SELECT 1 FROM proofs WHERE node = ? AND until > ?')
  const selectNodes = database.prepare('SELECT node FROM proofs WHERE until > ? ORDER BY until DESC').pluck()
  const selectBytes = database.prepare('SELECT bytes FROM proofs WHERE node = ?').pluck()
  const count = database.prepare('SELECT count(*) FROM proofs WHERE until > ?').pluck()
  const deleteExpired = database.prepare('DELETE FROM proofs WHERE until <= ?')
  const evict = database.prepare(
    'DELETE FROM proofs WHERE node IN (SELECT node FROM proofs ORDER BY until DESC LIMIT -1 OFFSET ?)',
  )
  const insert = database.prepare('INSERT OR REPLACE INTO proofs (node, until, bytes) VALUES (?, ?, ?)')
  return {
    has: (node, now) => select.get(node, now) !== undefined,
    nodes: (now) => selectNodes.all(now) as NodeId[],
    read: (nodes) => nodes.map((node) => Uint8Array.from(selectBytes.get(node) as Uint8Array)),
    hasCapacity: (now) => (count.get(now) as number) < MAX_PROOFS,
    put: database.transaction(({ node, bytes }: Proof, until: Timestamp, now: Timestamp) => {
      deleteExpired.run(now)
      evict.run(MAX_PROOFS - 1)
      insert.run(node, until, bytes)
    }),
  }
}

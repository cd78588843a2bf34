import type { Milliseconds, NodeId, Timestamp } from '@askee/core'
import type { Database } from '@askee/store'
import type { SignedCheckpoint } from '../checkpoint.ts'
import type { WitnessedNode } from './admission.ts'

/** A witness's record of one log: its last cosigned checkpoint and its start record. */
export interface WitnessedLog {
  readonly log: string
  readonly size: number
  readonly root: Uint8Array
  readonly note: string
  readonly beginning: Uint8Array | null
  /** When the node replaced this log with a newer one. Null for its current log. */
  readonly ended: Timestamp | null
}

export class WitnessedLogStore {
  readonly #database: Database

  /** @param database the witness database, opened with `WITNESS_MIGRATIONS` */
  constructor(database: Database) {
    this.#database = database
  }

  of(node: NodeId): WitnessedLog[] {
    const sql = `SELECT log, size, root, note, beginning, ended FROM witnessed_logs WHERE node = ?
      ORDER BY ended IS NULL DESC, first DESC, last DESC`
    return this.#database.prepare(sql).all(node) as WitnessedLog[]
  }

  nodes(): WitnessedNode[] {
    const sql = 'SELECT node, min(first) AS first, max(last) AS last FROM witnessed_logs GROUP BY node'
    return this.#database.prepare(sql).all() as WitnessedNode[]
  }

  /** The time between the first and last cosignature for a node, or 0 if there is none. */
  witnessedFor(node: NodeId): Milliseconds {
    const sql = 'SELECT max(last) - min(first) FROM witnessed_logs WHERE node = ?'
    return (this.#database.prepare(sql).pluck().get(node) as number | null) ?? 0
  }

  update({ origin, log, size, root, note }: SignedCheckpoint, now: Timestamp): void {
    const sql = 'UPDATE witnessed_logs SET size = ?, root = ?, note = ?, last = ? WHERE node = ? AND log = ?'
    this.#database.prepare(sql).run(size, root, note, now, origin, log)
  }

  /** Stores a new log's first checkpoint, and marks the node's other logs as ended. */
  add(checkpoint: SignedCheckpoint, beginning: Uint8Array, now: Timestamp): void {
    const { origin, log, size, root, note } = checkpoint
    const end = this.#database.prepare('UPDATE witnessed_logs SET ended = ? WHERE node = ? AND ended IS NULL')
    const insert = this.#database.prepare('INSERT INTO witnessed_logs VALUES (?, ?, ?, ?, ?, ?, ?, ?, NULL)')
    this.#database.transaction(() => {
      end.run(now, origin)
      insert.run(origin, log, size, root, note, beginning, now, now)
    })()
  }

  remove(node: NodeId, log?: string): void {
    if (log === undefined) this.#database.prepare('DELETE FROM witnessed_logs WHERE node = ?').run(node)
    else this.#database.prepare('DELETE FROM witnessed_logs WHERE node = ? AND log = ?').run(node, log)
  }
}

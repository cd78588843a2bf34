import type { NodeId, Timestamp } from '@askee/core'
import { DAY, HOUR } from '@askee/core/units'
import { type Database, purgeRows } from '@askee/store'
import { type SignedCheckpoint, verifyAuditCheckpoint } from '../checkpoint.ts'

/** Checkpoints older than this many days are thinned out to at most two per thirty-day period. */
const DAYS_KEPT = 400
const PERIOD_MS = 30 * DAY
/** Pruning keeps the last checkpoint that each recent witness cosigned, for up to this many witnesses. */
const WITNESSES_KEPT = 64

/** Selects only the newest cosignatures, for speed. A witness whose older one is missed returns its checkpoint when asked. */
const RECENT_COSIGNATURES = 'SELECT size, witness FROM audit_cosignatures ORDER BY size DESC LIMIT 1000'

export interface CheckpointRow {
  readonly size: number
  readonly note: string
}

export class CheckpointTable {
  readonly #database: Database
  #last: { readonly text: string; readonly checkpoint: SignedCheckpoint } | undefined

  constructor(database: Database) {
    this.#database = database
  }

  newest(): CheckpointRow | undefined {
    return this.#row('ORDER BY size DESC LIMIT 1')
  }

  /** The newest checkpoint of at least `size` entries, preferring cosigned ones. */
  covering(size: number): SignedCheckpoint | undefined {
    const order = 'size IN (SELECT size FROM audit_cosignatures) DESC, size DESC'
    const row = this.#row(`WHERE size >= ? ORDER BY ${order} LIMIT 1`, size)
    return row && this.open(row)
  }

  cosigned(): SignedCheckpoint | undefined {
    const row = this.#row('WHERE size = (SELECT max(size) FROM audit_cosignatures)')
    const checkpoint = row && this.open(row)
    return checkpoint?.cosignatures.length === 0 ? undefined : checkpoint
  }

  /** Parses and verifies a stored checkpoint together with its stored cosignatures. */
  open({ size, note }: CheckpointRow): SignedCheckpoint {
    const lines = this.#database.prepare('SELECT line FROM audit_cosignatures WHERE size = ?').pluck()
    const text = note + (lines.all(size) as string[]).join('')
    // Cache the result, so that status polling does not verify the same signatures again.
    if (this.#last?.text !== text) this.#last = { text, checkpoint: verifyAuditCheckpoint(text) }
    return this.#last.checkpoint
  }

  add(size: number, at: Timestamp, note: string): void {
    this.#database.prepare('INSERT INTO audit_checkpoints VALUES (?, ?, ?)').run(size, at, note)
  }

  addCosignature(size: number, witness: NodeId, line: string): void {
    const insert = this.#database.prepare('INSERT OR IGNORE INTO audit_cosignatures VALUES (?, ?, ?)')
    insert.run(size, witness, line)
  }

  witnessesOf(size: number): NodeId[] {
    const select = this.#database.prepare('SELECT witness FROM audit_cosignatures WHERE size = ?').pluck()
    return select.all(size) as NodeId[]
  }

  recentWitnesses(): NodeId[] {
    const select = this.#database.prepare(`SELECT DISTINCT witness FROM (${RECENT_COSIGNATURES})`).pluck()
    return select.all() as NodeId[]
  }

  /** The log size of the newest checkpoint that the peer cosigned, or 0. */
  lastCosignedBy(peer: NodeId): number {
    const select = this.#database.prepare(`SELECT max(size) FROM (${RECENT_COSIGNATURES}) WHERE witness = ?`)
    return (select.pluck().get(peer) as number | null) ?? 0
  }

  /**
   * Deletes superseded checkpoints and returns how many it deleted. It retains:
   * - the newest checkpoint, and all from the last hour
   * - for each of the `WITNESSES_KEPT` most recent witnesses, the last checkpoint that the witness cosigned
   * - for each UTC day, the last checkpoint and the last cosigned checkpoint
   * Beyond an age of `DAYS_KEPT` days, the last rule applies to thirty-day periods instead of days.
   */
  prune(now: Timestamp): number {
    const period = `CASE WHEN at >= ${now - DAYS_KEPT * DAY} THEN at / ${DAY} ELSE -1 - at / ${PERIOD_MS} END`
    const isSuperseded = `at < ?
      AND size NOT IN (SELECT max(size) FROM audit_checkpoints)
      AND size NOT IN (
        SELECT max(size) FROM audit_cosignatures GROUP BY witness ORDER BY max(size) DESC LIMIT ${WITNESSES_KEPT}
      )
      AND size NOT IN (SELECT max(size) FROM audit_checkpoints GROUP BY ${period})
      AND size NOT IN (
        SELECT max(size) FROM audit_checkpoints WHERE size IN (SELECT size FROM audit_cosignatures) GROUP BY ${period}
      )`
    const database = this.#database
    const before = now - HOUR
    const count = database.prepare(`SELECT count(*) FROM audit_checkpoints WHERE ${isSuperseded}`)
    if (count.pluck().get(before) === 0) return 0
    const purge = (table: string, where: string, ...parameters: number[]): number =>
      purgeRows(database, { table, where, parameters, reason: 'superfluous checkpoints', at: now })
    return database.transaction(() => {
      const rows = purge('audit_checkpoints', isSuperseded, before)
      purge('audit_cosignatures', 'size NOT IN (SELECT size FROM audit_checkpoints)')
      return rows
    })()
  }

  #row(clauses: string, ...values: number[]): CheckpointRow | undefined {
    const select = this.#database.prepare(`SELECT size, note FROM audit_checkpoints ${clauses}`)
    return select.get(...values) as CheckpointRow | undefined
  }
}

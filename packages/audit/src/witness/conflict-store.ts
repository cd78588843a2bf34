import { type Clock, ListenerSet, type NodeId, type Timestamp } from '@askee/core'
import type { Database } from '@askee/store'

/** Maximum number of stored conflicts, each of up to 5 KiB. A closed one gives way to a new one, and an open one never does. */
const MAX_CONFLICTS = 1_000

/** Evidence that two computers use one identity: one has the log `log`, and the other `rival`, which may be the same. */
export interface IdentityConflict {
  readonly node: NodeId
  readonly log: string
  readonly rival: string
  /** When the rival log began and why, as its start record states. Null unless this node saw it end `log`. */
  readonly began: Timestamp | null
  readonly reason: string | null
  /** The node's signed report. Null if the only evidence is a request to cosign the ended log. */
  readonly report: string | null
  /** When this node first received the evidence. */
  readonly at: Timestamp
}

export interface IdentityConflictStoreComponents {
  /** The witness database, which must be opened with `WITNESS_MIGRATIONS`. */
  readonly database: Database
  readonly clock: Clock
  /** Whether the node is a project or a volunteer of this one. Evidence about other nodes is dropped. */
  readonly concerns: (node: NodeId) => boolean
}

/** Stores one conflict for each partner. Only `close` ends it, so nothing that the partner sends can remove it. */
export class IdentityConflictStore {
  readonly #components: IdentityConflictStoreComponents
  readonly #limit: number
  readonly #open = new Map<NodeId, IdentityConflict>()
  readonly #listeners = new ListenerSet<[IdentityConflict]>()

  constructor(components: IdentityConflictStoreComponents, limit = MAX_CONFLICTS) {
    this.#components = components
    this.#limit = limit
    const sql = 'SELECT node, log, rival, began, reason, report, at FROM identity_conflicts WHERE closed = 0'
    for (const row of components.database.prepare(sql).all() as IdentityConflict[])
      this.#open.set(row.node, row)
  }

  /** The open conflicts. */
  list(): IdentityConflict[] {
    return [...this.#open.values()]
  }

  /** The node's open conflict. */
  of(node: NodeId): IdentityConflict | undefined {
    return this.#open.get(node)
  }

  /** Stores new evidence. A closed conflict reopens only for another pair of logs. */
  add(evidence: Omit<IdentityConflict, 'at'>): void {
    const { database, clock, concerns } = this.#components
    const { node, log, rival, report } = evidence
    const open = this.#open.get(node)
    if (open === undefined && (this.#open.size >= this.#limit || !concerns(node))) return
    const same = 'SELECT 1 FROM identity_conflicts WHERE node = ? AND log = ? AND rival = ?'
    const addsReport = open?.report === null && report !== null
    if (!addsReport && database.prepare(same).get(node, log, rival) !== undefined) return
    const conflict = { ...evidence, at: open?.at ?? clock.now() }
    const insert = `INSERT OR REPLACE INTO identity_conflicts
      VALUES (@node, @log, @rival, @began, @reason, @report, @at, 0)`
    const evict = `DELETE FROM identity_conflicts WHERE node IN (
      SELECT node FROM identity_conflicts ORDER BY closed, at DESC LIMIT -1 OFFSET ?)`
    database.transaction(() => {
      database.prepare(insert).run(conflict)
      database.prepare(evict).run(this.#limit)
    })()
    this.#open.set(node, conflict)
    if (open === undefined) this.#listeners.emit(conflict)
  }

  /** Ends a conflict, because this node's owner has decided it. */
  close(node: NodeId): void {
    this.#components.database.prepare('UPDATE identity_conflicts SET closed = 1 WHERE node = ?').run(node)
    this.#open.delete(node)
  }

  /** Registers a listener for conflicts that open. Returns a function that unsubscribes. */
  onOpen(listener: (conflict: IdentityConflict) => void): () => void {
    return this.#listeners.add(listener)
  }
}

import type { Milliseconds, NodeId, Timestamp } from '@askee/core'
import { createDeferredSync, type Database } from '@askee/store'

/** What a requester stores about a node that offered to work for it. */
export interface VolunteerRecord {
  readonly node: NodeId
  /** How many tasks the node offered to run at once. */
  slots: number
  /** The id of the consent token in its last offer. */
  consent: string
  /** When that consent began, or when this node learned of it. 0 if unknown, and its end if it was revoked. */
  consentBegins?: Timestamp
  /** When that token expires, or when it was revoked. */
  consentEnds: Timestamp
  /** For how long its slots have held tasks, summed over the slots. */
  taskTime: Milliseconds
  /** When it last offered to work or had a task. */
  lastActive: Timestamp
  /** When it was last connected. */
  lastSeen: Timestamp
}

export interface VolunteerTable {
  all(): VolunteerRecord[]
  /** Writes and deletes records in one transaction, without waiting for the disk to sync. */
  write(changed: Iterable<VolunteerRecord>, deleted: Iterable<NodeId>): void
}

/** Opens the volunteer table in a database that was opened with `TRUST_MIGRATIONS`. */
export function openVolunteerTable(database: Database): VolunteerTable {
  const selectAll = database.prepare(`
    SELECT node, slots, consent, consent_ends AS consentEnds, task_time AS taskTime, last_active AS lastActive,
      last_seen AS lastSeen, consent_begins AS consentBegins
    FROM volunteers`)
  const put = database.prepare('INSERT OR REPLACE INTO volunteers VALUES (?, ?, ?, ?, ?, ?, ?, ?)')
  const remove = database.prepare('DELETE FROM volunteers WHERE node = ?')
  const { late } = createDeferredSync(database)
  const write = database.transaction((changed: Iterable<VolunteerRecord>, deleted: Iterable<NodeId>) => {
    for (const node of deleted) remove.run(node)
    for (const {
      node,
      slots,
      consent,
      consentEnds,
      taskTime,
      lastActive,
      lastSeen,
      consentBegins = 0,
    } of changed)
      put.run(node, slots, consent, consentEnds, taskTime, lastActive, lastSeen, consentBegins)
  })
  return {
    all: () => selectAll.all() as VolunteerRecord[],
    write: (changed, deleted) => late(() => write(changed, deleted)),
  }
}

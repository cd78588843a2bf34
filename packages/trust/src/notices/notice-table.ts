import type { CampaignId, NodeId } from '@askee/core'
import type { Database } from '@askee/store'
import type { ZoneNotice } from './notice.ts'

interface StoredSet<T> {
  all(): T[]
  add(id: T): void
  delete(id: T): void
}

/** The notices of this node and of those that it follows, and the user's settings for notices. */
export interface NoticeTable {
  all(): Uint8Array[]
  put(notice: ZoneNotice): void
  delete(notice: ZoneNotice): void
  readonly followed: StoredSet<NodeId>
  /** The campaigns whose program and inputs may be published in proofs. */
  readonly publicCampaigns: StoredSet<CampaignId>
}

/** Opens the notice table in a database that was opened with `TRUST_MIGRATIONS`. */
export function openNoticeTable(database: Database): NoticeTable {
  const put = database.prepare('INSERT OR IGNORE INTO notices (id, bytes) VALUES (?, ?)')
  const remove = database.prepare('DELETE FROM notices WHERE id = ?')
  const openSet = <T>(table: string): StoredSet<T> => ({
    all: () => database.prepare(`SELECT id FROM ${table}`).pluck().all() as T[],
    add: (id) => void database.prepare(`INSERT OR IGNORE INTO ${table} VALUES (?)`).run(id),
    delete: (id) => void database.prepare(`DELETE FROM ${table} WHERE id = ?`).run(id),
  })
  return {
    all: () => database.prepare('SELECT bytes FROM notices').pluck().all() as Uint8Array[],
    put: ({ id, bytes }) => void put.run(id, bytes),
    delete: ({ id }) => void remove.run(id),
    followed: openSet('followed'),
    publicCampaigns: openSet('public_campaigns'),
  }
}

import { AskeeError, type Timestamp } from '@askee/core'
import type { Database } from './database.ts'

const NAME = /^[a-z][a-z0-9_]{0,62}$/
const MAX_REASON = 500

/** The permanent record of one purge. */
export interface PurgeLogEntry {
  readonly sequence: number
  readonly table: string
  readonly reason: string
  readonly rows: number
  readonly at: Timestamp
}

/**
 * Returns migration SQL that makes an existing table append-only: `UPDATE`, `DELETE` and `REPLACE` fail, except through `purge`.
 * This guards against mistakes. It does not stop an attacker, who could drop the triggers.
 * @param table the table's name, of lowercase letters, digits and underscores
 */
export function appendOnlyTriggersSql(table: string): string {
  checkName(table)
  return `
    CREATE TABLE IF NOT EXISTS store_purge_permits (table_name TEXT PRIMARY KEY) STRICT;
    CREATE TABLE IF NOT EXISTS store_purges (
      sequence INTEGER PRIMARY KEY AUTOINCREMENT,
      table_name TEXT NOT NULL, reason TEXT NOT NULL, rows INTEGER NOT NULL, at INTEGER NOT NULL
    ) STRICT;
    ${refusal('store_purges', 'UPDATE', 'TRUE')}
    ${refusal('store_purges', 'DELETE', 'TRUE')}
    ${refusal(table, 'UPDATE', 'TRUE')}
    ${refusal(table, 'DELETE', `NOT EXISTS (SELECT 1 FROM store_purge_permits WHERE table_name = '${table}')`)}
  `
}

/**
 * Deletes rows from an append-only table and records the purge, in one transaction.
 * @param where a trusted SQL condition, with its values in `parameters`
 * @param reason 1 to 500 characters. It is stored for ever, so it must contain no personal data
 * @returns the number of deleted rows
 * @throws AskeeError `store/purge`
 */
export function purgeRows(
  database: Database,
  request: { table: string; where: string; parameters: readonly unknown[]; reason: string; at: Timestamp },
): number {
  const { table, where, parameters, reason, at } = request
  checkName(table)
  if (reason.length === 0 || reason.length > MAX_REASON) {
    throw new AskeeError('store/purge', `a purge needs a reason of 1 to ${MAX_REASON} characters`, { table })
  }
  return database.transaction(() => {
    database.prepare('INSERT INTO store_purge_permits VALUES (?)').run(table)
    const { changes } = database.prepare(`DELETE FROM "${table}" WHERE ${where}`).run(...parameters)
    database.prepare('DELETE FROM store_purge_permits').run()
    const record = 'INSERT INTO store_purges (table_name, reason, rows, at) VALUES (?, ?, ?, ?)'
    database.prepare(record).run(table, reason, changes, at)
    return changes
  })()
}

/**
 * All purges of a database, oldest first.
 * @internal
 */
export function listPurges(database: Database): PurgeLogEntry[] {
  const sql = 'SELECT sequence, table_name AS "table", reason, rows, at FROM store_purges ORDER BY sequence'
  return database.prepare(sql).all() as PurgeLogEntry[]
}

function refusal(table: string, operation: 'UPDATE' | 'DELETE', when: string): string {
  return `
    CREATE TRIGGER IF NOT EXISTS ${table}_refuses_${operation.toLowerCase()} BEFORE ${operation} ON ${table} WHEN ${when}
    BEGIN SELECT RAISE(ABORT, '${table} is append-only'); END;`
}

function checkName(table: string): void {
  if (NAME.test(table)) return
  throw new AskeeError('store/purge', `expected a table's name like "acts", received "${table}"`)
}

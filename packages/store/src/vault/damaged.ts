import type { Timestamp } from '@askee/core'
import type { Database } from '../database.ts'

/**
 * SQL that creates the table into which undecryptable data keys are moved. It is not a migration, because other packages number
 * their migrations after the vault's, and those numbers must not shift.
 */
const TABLE = `
  CREATE TABLE IF NOT EXISTS vault_damaged (
    kid BLOB PRIMARY KEY, subject TEXT NOT NULL, epoch TEXT NOT NULL, wrapped BLOB NOT NULL, at INTEGER NOT NULL,
    told INTEGER NOT NULL DEFAULT 0 -- whether it was written down elsewhere
  ) STRICT;
  CREATE INDEX IF NOT EXISTS vault_damaged_by_subject ON vault_damaged (subject);
  CREATE INDEX IF NOT EXISTS vault_damaged_untold ON vault_damaged (at, kid) WHERE told = 0;
`

/** A data key of the vault that can no longer be decrypted. All fields that were encrypted with this key are unreadable. */
export interface DamagedVaultKey {
  readonly kid: Uint8Array
  readonly subject: string
  /** When the damage was detected. */
  readonly at: Timestamp
}

/** Creates the table of damaged keys if it is missing, and returns its operations. */
export function openDamagedKeyTable(database: Database) {
  database.exec(TABLE)
  return {
    quarantine(kid: Uint8Array, at: Timestamp): void {
      const copy = `INSERT OR REPLACE INTO vault_damaged (kid, subject, epoch, wrapped, at)
        SELECT kid, subject, epoch, wrapped, ? FROM vault_keys WHERE kid = ?`
      database.prepare(copy).run(at, kid)
      database.prepare('DELETE FROM vault_keys WHERE kid = ?').run(kid)
    },
    unreported(limit: number): DamagedVaultKey[] {
      const sql = 'SELECT kid, subject, at FROM vault_damaged WHERE told = 0 ORDER BY at, kid LIMIT ?'
      return database.prepare(sql).all(limit) as DamagedVaultKey[]
    },
    markReported(kid: Uint8Array): void {
      database.prepare('UPDATE vault_damaged SET told = 1 WHERE kid = ?').run(kid)
    },
    has: (kid: Uint8Array): boolean =>
      database.prepare('SELECT 1 FROM vault_damaged WHERE kid = ?').get(kid) !== undefined,
  }
}

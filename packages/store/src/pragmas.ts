import type SQLite from 'better-sqlite3-multiple-ciphers'
import { damagedFileError } from './errors.ts'

/** Configures a connection so that commits survive kill -9 and power loss. */
export function enableDurableCommits(database: SQLite): void {
  database.pragma('journal_mode = WAL')
  database.pragma('synchronous = FULL')
  // On macOS fsync leaves data in the drive's own cache; these ask for F_FULLFSYNC, and do nothing elsewhere.
  database.pragma('fullfsync = ON')
  database.pragma('checkpoint_fullfsync = ON')
}

/** Reads, and thereby authenticates, every page in use, and checks tables against indexes. @throws AskeeError `store/damaged` */
export function checkIntegrity(database: SQLite, path: string): void {
  const found = database.pragma('integrity_check(1)', { simple: true })
  if (found !== 'ok') throw damagedFileError(path, `its contents are inconsistent: ${found}`)
}

/** Copies the write-ahead log into the main file. Returns false if another connection prevents that. */
export function checkpointWal(database: SQLite, mode: 'FULL' | 'TRUNCATE'): boolean {
  const [result] = database.pragma(`wal_checkpoint(${mode})`) as { busy: number }[]
  return result?.busy === 0
}

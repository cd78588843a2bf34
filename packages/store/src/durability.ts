import type SQLite from 'better-sqlite3-multiple-ciphers'

/** Configures a connection so that commits survive kill -9 and power loss. */
export function enableDurableCommits(database: SQLite): void {
  database.pragma('journal_mode = WAL')
  database.pragma('synchronous = FULL')
  // On macOS fsync leaves data in the drive's own cache; these ask for F_FULLFSYNC, and do nothing elsewhere.
  database.pragma('fullfsync = ON')
  database.pragma('checkpoint_fullfsync = ON')
}

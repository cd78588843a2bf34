/** The migrations of what only a tab stores. Its consents and its ledger have those of a data directory, in `@askee/store`. */
import type { Migration } from '@askee/store'

export const KEY_MIGRATIONS: readonly Migration[] = [
  { version: 1, sql: 'CREATE TABLE secrets (name TEXT PRIMARY KEY, bytes BLOB NOT NULL) STRICT' },
]

import { mkdirSync } from 'node:fs'
import { dirname } from 'node:path'
import { AskeeError } from '@askee/core'
import SQLite from 'better-sqlite3-multiple-ciphers'
import { type DatabaseEncryptionOptions, SealedDatabase } from './encryption/sealed-database.ts'
import { asStoreError } from './errors.ts'
import {
  assertDescendsFromFingerprint,
  type DatabaseFingerprint,
  readFingerprint,
} from './generations/fingerprint.ts'
import { type Migration, migrateDatabase } from './migrations/migrate.ts'
import { checkIntegrity, enableDurableCommits } from './pragmas.ts'

export type { Migration }
export type Database = SQLite

/**
 * Opens or creates a database and migrates its schema. All migrations run in one transaction, so if one fails, the previous
 * version of Askee can still open the database. Commits survive kill -9 and power loss (write-ahead log with full sync).
 *
 * With `sealing` the file is encrypted and authenticated, and an existing plaintext database is rejected. The whole file is
 * verified before this function returns. Normally it is compared with the digest saved when it was last closed. After a crash,
 * each page is authenticated instead.
 * @param path a file, or `:memory:`, which is never encrypted
 * @throws AskeeError `store/newer-schema` when the file was written by a later version, `store/damaged`; with `sealing` also
 * `store/wrong-key`, `store/swapped`, `store/rolled-back`, `store/not-encrypted`
 */
export function openDatabase(
  path: string,
  migrations: readonly Migration[],
  sealing?: DatabaseEncryptionOptions,
): Database {
  if (path !== ':memory:') mkdirSync(dirname(path), { recursive: true, mode: 0o700 })
  const database = open(path, sealing)
  try {
    enableDurableCommits(database)
    database.pragma('foreign_keys = ON')
    // Otherwise REPLACE would delete rows without firing the append-only triggers.
    database.pragma('recursive_triggers = ON')
    migrateDatabase(database, path, migrations)
  } catch (error) {
    database.close()
    throw asStoreError(path, error)
  }
  return database
}

/**
 * Verifies an encrypted database as `openDatabase` does, without migrating its schema. It still writes to the file if the user
 * has accepted a restored copy or asked to encrypt a plaintext file.
 * @throws AskeeError as `openDatabase`, except `store/newer-schema`
 */
export function checkDatabase(path: string, sealing: DatabaseEncryptionOptions, depth?: 'every-page'): void {
  const database = open(path, sealing)
  try {
    if (depth === 'every-page') checkIntegrity(database, path)
  } finally {
    database.close()
  }
}

/**
 * Records outside the database that its commits so far exist, so that their loss is detected as a rollback. SQLite itself takes
 * a damaged frame for the end of its log. Call it after a decision that restricts a right, outside any transaction.
 */
export function pinCommits(database: Database): void {
  if (!(database instanceof SealedDatabase) || database.inTransaction) return
  const mode = database.pragma('synchronous', { simple: true })
  database.pragma('synchronous = FULL')
  try {
    database.advance()
  } catch {
    // The decision is committed and must take effect, even if the disk is now full.
  } finally {
    database.pragma(`synchronous = ${mode}`)
  }
}

/**
 * Returns a digest of an encrypted database's current state, to be stored elsewhere and passed to `assertNotRolledBack`.
 * @throws AskeeError `store/not-sealed`
 */
export function getDatabaseFingerprint(database: Database): DatabaseFingerprint {
  return readFingerprint(sealed(database))
}

/**
 * Increments the generation of an encrypted database, so that earlier copies are detected as rollbacks. Costs two synced writes.
 * @throws AskeeError `store/not-sealed`, `store/in-transaction`
 * @internal
 */
export function advanceGeneration(database: Database): DatabaseFingerprint {
  return sealed(database).advance()
}

/**
 * Checks an encrypted database against a fingerprint that was stored elsewhere.
 * @throws AskeeError `store/rolled-back` if the database is older than the fingerprint, was recreated or has a different history;
 * `store/swapped` if the fingerprint belongs to another database; `store/not-sealed`
 */
export function assertNotRolledBack(database: Database, expected: DatabaseFingerprint): void {
  assertDescendsFromFingerprint(database, sealed(database).path, expected)
}

function sealed(database: Database): SealedDatabase {
  if (database instanceof SealedDatabase) return database
  throw new AskeeError('store/not-sealed', 'only a database opened with a key has generations')
}

function open(path: string, sealing: DatabaseEncryptionOptions | undefined): Database {
  try {
    if (sealing === undefined || path === ':memory:') return new SQLite(path)
    return SealedDatabase.openFile(path, sealing)
  } catch (error) {
    throw asStoreError(path, error)
  }
}

import { createHash } from 'node:crypto'
import { AskeeError, toHex } from '@askee/core'
import type SQLite from 'better-sqlite3-multiple-ciphers'

/** How many past generations a database retains. A copy that diverged before the oldest of them cannot be detected. */
const RETAINED_GENERATIONS = 1_000

/** Identifies one state of one database, for rollback detection. It is small enough to be included in every audit checkpoint. */
export interface DatabaseFingerprint {
  readonly name: string
  /** 16 random bytes in hexadecimal, chosen when the database is created. */
  readonly epoch: string
  /** A counter that every open, close and `advanceGeneration` increments. */
  readonly generation: number
  /** SHA-256 over the previous digest and new random bytes, so that two copies differ once they are used separately. */
  readonly digest: string
}

/** Creates the generation tables if they are missing. A new database starts at generation 0. */
export function createGenerationTables(database: SQLite, name: string): void {
  database.transaction(() => {
    database.exec(`
      CREATE TABLE IF NOT EXISTS store_identity (
        one INTEGER PRIMARY KEY CHECK (one = 1), name TEXT NOT NULL, epoch BLOB NOT NULL
      ) STRICT;
      CREATE TABLE IF NOT EXISTS store_generations (generation INTEGER PRIMARY KEY, digest BLOB NOT NULL) STRICT;
      CREATE TABLE IF NOT EXISTS store_seen (one INTEGER PRIMARY KEY CHECK (one = 1), count INTEGER NOT NULL) STRICT;
      INSERT OR IGNORE INTO store_generations
        SELECT 0, randomblob(32) WHERE NOT EXISTS (SELECT 1 FROM store_generations);
    `)
    database.prepare('INSERT OR IGNORE INTO store_identity VALUES (1, ?, randomblob(16))').run(name)
  })()
}

export function hasGenerationTables(database: SQLite): boolean {
  return database.prepare("SELECT 1 FROM sqlite_master WHERE name = 'store_identity'").get() !== undefined
}

export function readFingerprint(database: SQLite): DatabaseFingerprint {
  const select =
    database.prepare(`SELECT name, epoch, generation, digest FROM store_identity, store_generations
    ORDER BY generation DESC LIMIT 1`)
  const row = select.get() as { name: string; epoch: Uint8Array; generation: number; digest: Uint8Array }
  return { ...row, epoch: toHex(row.epoch), digest: toHex(row.digest) }
}

/**
 * Returns this database's copy of the counter of writes to the generations file, or 0 if there is no copy. If the counter in the
 * generations file is lower than this copy, the generations file was rolled back.
 */
export function readGenerationsFileWriteCount(database: SQLite): number {
  const isThere = database.prepare("SELECT 1 FROM sqlite_master WHERE name = 'store_seen'").get()
  if (isThere === undefined) return 0
  return (database.prepare('SELECT count FROM store_seen').pluck().get() as number | undefined) ?? 0
}

/**
 * Increments the database's generation in a separate transaction, and returns the new fingerprint.
 * @param count how many times the generations file has been written; the database stores a copy of this number
 */
export function appendGeneration(database: SQLite, count: number | undefined): DatabaseFingerprint {
  return database.transaction(() => {
    const last = readFingerprint(database)
    const entropy = database.prepare('SELECT randomblob(32)').pluck().get() as Uint8Array
    const generation = last.generation + 1
    const digest = createHash('sha256')
      .update(`askee/generation/1\n${JSON.stringify([last.name, last.epoch, generation, last.digest])}\n`)
      .update(entropy)
      .digest()
    database.prepare('INSERT INTO store_generations VALUES (?, ?)').run(generation, digest)
    const deleteUpTo = database.prepare('DELETE FROM store_generations WHERE generation <= ?')
    deleteUpTo.run(generation - RETAINED_GENERATIONS)
    if (count !== undefined) database.prepare('REPLACE INTO store_seen VALUES (1, ?)').run(count)
    return { ...last, generation, digest: toHex(digest) }
  })()
}

/**
 * Checks that the database is in the state `expected`, or in a later state of the same history.
 * @throws AskeeError `store/swapped` if it is another database, `store/rolled-back` if it is older, recreated or forked
 */
export function assertDescendsFromFingerprint(
  database: SQLite,
  path: string,
  expected: DatabaseFingerprint,
): void {
  const found = readFingerprint(database)
  const { name, epoch, generation } = expected
  const refusal = (why: string, code = 'store/rolled-back'): AskeeError =>
    new AskeeError(code, `${path} ${why}. Put the newest copy back.`, { path, expected, found })
  if (found.name !== name) throw refusal(`is "${found.name}", not "${name}"`, 'store/swapped')
  if (found.epoch !== epoch) throw refusal('was recreated since it was last seen')
  if (found.generation < generation)
    throw refusal(`is at generation ${found.generation}, older than ${generation}`)
  const select = database.prepare('SELECT digest FROM store_generations WHERE generation = ?').pluck()
  const digest = select.get(generation) as Uint8Array | undefined
  if (digest !== undefined && toHex(digest) !== expected.digest) {
    throw refusal(`diverged from the history that was seen at generation ${generation}`)
  }
}

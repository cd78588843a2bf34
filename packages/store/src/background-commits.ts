/** Routine commits, whose sync runs off the main thread. A decision of the user is an ordinary, synced commit instead. */
import { fsyncSync, openSync } from 'node:fs'
import type { Database } from './database.ts'
import { createDeferredSync } from './deferred-sync.ts'
import { withDescriptor } from './durable-file.ts'

interface Round {
  readonly synced: Promise<void>
  state: 'queued' | 'started' | 'failed'
}

/** Each database's newest sync, until it has succeeded. */
const rounds = new WeakMap<Database, Round>()

/**
 * Runs a write without waiting for the disk. It is visible at once and survives kill -9, but survives a power cut only after
 * `whenSynced`, or after a later ordinary commit.
 */
export function commitInBackground<T>(database: Database, write: () => T): T {
  if (database.memory || database.inTransaction) return write()
  try {
    return createDeferredSync(database).late(write)
  } finally {
    queueSync(database)
  }
}

/** Resolves when all earlier background commits are on disk. After a rejection, the next call tries again. */
export async function whenSynced(database: Database): Promise<void> {
  if (rounds.get(database)?.state === 'failed') queueSync(database)
  await rounds.get(database)?.synced
}

/**
 * Closes a database after its running sync. That sync holds the write-ahead log open, which Windows may then not remove, so
 * that the next start would take the database for crashed.
 */
export async function closeWhenSynced(database: Database): Promise<void> {
  // Closing syncs too.
  await whenSynced(database).catch(() => undefined)
  database.close()
}

/** Like `whenSynced`, but blocks. */
export function syncCommits(database: Database): void {
  if (rounds.has(database)) withDescriptor(openSync(`${database.name}-wal`, 'r+'), fsyncSync)
}

/** Commits that arrive during a sync share the next one. */
function queueSync(database: Database): void {
  const previous = rounds.get(database)
  if (previous?.state === 'queued') return
  const sync = async (): Promise<void> => {
    await previous?.synced.catch(() => undefined)
    round.state = 'started'
    const log = createDeferredSync(database, previous?.state === 'failed')
    try {
      if (database.open) await log.synced().finally(log.close)
    } catch (error) {
      round.state = 'failed'
      // Closing has synced the database.
      if (database.open) throw error
    }
    if (rounds.get(database) === round) rounds.delete(database)
  }
  const round: Round = { state: 'queued', synced: sync() }
  round.synced.catch(() => undefined)
  rounds.set(database, round)
}

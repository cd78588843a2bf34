import { type FileHandle, open } from 'node:fs/promises'
import { AskeeError } from '@askee/core'
import type { Database } from './database.ts'
import { checkpointWal } from './pragmas.ts'

/** Lets transactions commit without blocking the event loop on fsync, which can take tenths of a second. */
export interface DeferredSync {
  /** Runs a transaction without syncing. Its writes are visible at once, but not durable until `synced` resolves. */
  late<T>(transaction: () => T): T
  /** Resolves when all earlier commits are durable. If it rejects, the caller should retry. */
  synced(): Promise<void>
  /** Closes the handle on the write-ahead log. Call it before closing the database. */
  close(): Promise<void>
}

/**
 * Adds deferred syncing to a database.
 * @param database a database from `openDatabase`. If it is encrypted, it must have been opened with the option `late`
 * @param hasFailed whether the last sync of this database failed
 */
export function createDeferredSync(database: Database, hasFailed = false): DeferredSync {
  if (database.memory) return { late: (run) => run(), synced: async () => {}, close: async () => {} }
  let log: Promise<FileHandle> | undefined
  return {
    late: (transaction) => {
      database.pragma('synchronous = NORMAL')
      try {
        return transaction()
      } finally {
        database.pragma('synchronous = FULL')
      }
    },
    synced: async () => {
      try {
        // SQLite keeps this file until the last connection is closed.
        log ??= open(`${database.name}-wal`, 'r+')
        const file = await log
        if (!hasFailed) return await file.datasync()
      } catch {
        hasFailed = true
      }
      // After a failed fsync the kernel may mark unwritten pages as clean. A checkpoint writes them again, into the main file.
      if (!checkpointWal(database, 'FULL'))
        throw new AskeeError('store/busy', `${database.name} is being read`)
      hasFailed = false
    },
    close: async () => log?.then((file) => file.close()).catch(() => undefined),
  }
}

import { mkdirSync, statSync, truncateSync } from 'node:fs'
import { join } from 'node:path'
import { AskeeError } from '@askee/core'
import SQLite from 'better-sqlite3-multiple-ciphers'
import { asStoreError, isCorruption } from './errors.ts'

/**
 * Locks a directory for this process. It uses an SQLite file lock, which the operating system releases however the process ends.
 * @returns a function that releases the lock
 * @throws AskeeError `store/in-use` if another process holds it, `file/*` for disk and permission errors
 */
export function lockDirectory(directory: string): () => void {
  mkdirSync(directory, { recursive: true, mode: 0o700 })
  const path = join(directory, 'lock')
  let lock: SQLite | undefined
  try {
    lock = new SQLite(path, { timeout: 0 })
    lock.pragma('locking_mode = EXCLUSIVE')
    lock.exec('BEGIN EXCLUSIVE')
  } catch (cause) {
    lock?.close()
    // The file holds no data.
    if (isCorruption(cause) && statSync(path).size > 0) {
      truncateSync(path)
      return lockDirectory(directory)
    }
    if ((cause as { code?: string }).code !== 'SQLITE_BUSY') throw asStoreError(path, cause)
    const text = `${directory} is in use by another agent. Stop it, or use another data directory.`
    throw new AskeeError('store/in-use', text, { directory }, { cause })
  }
  return () => lock.close()
}

import { lstatSync, mkdirSync, readFileSync, rmSync, statSync, truncateSync, writeFileSync } from 'node:fs'
import { hostname } from 'node:os'
import { join } from 'node:path'
import {
  AskeeError,
  findOtherLockHost,
  LOCK_HOST_FILE,
  orUndefined,
  shellQuote,
  toFileError,
} from '@askee/core'
import SQLite from 'better-sqlite3-multiple-ciphers'
import { asStoreError, isCorruption } from './errors.ts'
import { mayBeShared } from './shared-file-system.ts'

/**
 * Locks a directory for this process. It uses an SQLite file lock, which the operating system releases however the process ends.
 * On a network file system, a file with this computer's name also excludes other computers.
 * @returns a function that releases the lock
 * @throws AskeeError `store/in-use` if another process holds it, `file/*` for disk and permission errors
 */
export function lockDirectory(directory: string): () => void {
  mkdirSync(directory, { recursive: true, mode: 0o700 })
  const lock = takeFileLock(directory)
  try {
    recordHost(directory)
  } catch (error) {
    lock.close()
    throw error
  }
  return () => {
    if (lock.open) orUndefined(() => rmSync(join(directory, LOCK_HOST_FILE)))
    lock.close()
  }
}

function takeFileLock(directory: string): SQLite {
  const path = join(directory, 'lock')
  // Root also checks the lock of a user's agent. It would empty the link's target, which is no database.
  const entry = process.geteuid?.() === 0 ? orUndefined(() => lstatSync(path)) : undefined
  if (entry?.isSymbolicLink() && entry.uid !== 0)
    throw new AskeeError(
      'agent/foreign-directory',
      `${path} is another user's link, which root does not follow. Delete it.`,
      { path },
    )
  let lock: SQLite | undefined
  try {
    lock = new SQLite(path, { timeout: 0 })
    lock.pragma('locking_mode = EXCLUSIVE')
    // Without a journal file, the lock needs no space on a full disk.
    lock.pragma('journal_mode = MEMORY')
    lock.exec('BEGIN EXCLUSIVE')
  } catch (cause) {
    lock?.close()
    // The file holds no data.
    if (isCorruption(cause) && statSync(path).size > 0) {
      truncateSync(path)
      return takeFileLock(directory)
    }
    if ((cause as { code?: string }).code !== 'SQLITE_BUSY') throw asStoreError(path, cause)
    const host = findOtherLockHost(directory)
    const where = host === undefined ? '' : ` on the computer ${host}`
    const text = `${directory} is in use by another agent${where}. Stop it, or use another data directory.`
    throw new AskeeError('store/in-use', text, { directory }, { cause })
  }
  // The lock needs no journal, so one that exists is stale.
  orUndefined(() => rmSync(`${path}-journal`, { force: true }))
  return lock
}

function recordHost(directory: string): void {
  const path = join(directory, LOCK_HOST_FILE)
  // On a local disk the name serves only messages. A laptop or container may have another after a crash, and must still start.
  if (!mayBeShared(directory)) {
    // A new file, because the folder's owner could have put a link here for root.
    orUndefined(() => rmSync(path, { force: true }))
    return void orUndefined(() => writeFileSync(path, hostname(), { flag: 'wx', mode: 0o600 }))
  }
  if (orUndefined(() => readFileSync(path, 'utf8')) === hostname()) return
  try {
    writeFileSync(path, hostname(), { flag: 'wx', mode: 0o600, flush: true })
  } catch (cause) {
    const { code, syscall } = cause as NodeJS.ErrnoException
    if (syscall !== 'open') rmSync(path, { force: true })
    if (code !== 'EEXIST') throw toFileError(cause, path) ?? cause
    const host = findOtherLockHost(directory) ?? 'another computer'
    const text = `${directory} is in use by another agent on ${host}. Stop it, or use another data directory. If you are sure that it no longer runs: rm ${shellQuote(path)}`
    throw new AskeeError('store/in-use', text, { directory }, { cause })
  }
}

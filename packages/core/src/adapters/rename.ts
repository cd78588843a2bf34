/**
 * Renames that outlast a brief lock. Windows refuses to rename a file, to replace it, or to rename a folder above it while
 * another program has the file open. Virus scanners and search indexers open every new file.
 */
import { lstatSync, renameSync } from 'node:fs'
import { rename } from 'node:fs/promises'
import { setTimeout as sleep } from 'node:timers/promises'
import { MINUTE, SECOND } from '../units.ts'

const LOCK_ERROR_CODES: readonly unknown[] = ['EPERM', 'EACCES', 'EBUSY']
const TIMEOUT_MS = MINUTE
/** Shorter, because the process does nothing else while it waits. */
const SYNC_TIMEOUT_MS = 10 * SECOND
const RETRY_INTERVAL_MS = 20

/** Like `rename` of `node:fs/promises`, but on Windows waits up to a minute for a locked file. */
export async function renameWithRetry(from: string, to: string): Promise<void> {
  const deadline = performance.now() + TIMEOUT_MS
  for (;;) {
    try {
      return await rename(from, to)
    } catch (error) {
      if (!mayBeLocked(error, to) || performance.now() > deadline) throw error
    }
    await sleep(RETRY_INTERVAL_MS)
  }
}

/** Like `renameSync`, but on Windows blocks up to ten seconds for a locked file. */
export function renameWithRetrySync(from: string, to: string): void {
  retryWhileLocked(to, () => renameSync(from, to))
}

/** Changes a file. On Windows it repeats `change` for up to ten seconds while the file is locked. */
export function retryWhileLocked(path: string, change: () => void): void {
  const deadline = performance.now() + SYNC_TIMEOUT_MS
  for (;;) {
    try {
      change()
      return
    } catch (error) {
      if (!mayBeLocked(error, path) || performance.now() > deadline) throw error
    }
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, RETRY_INTERVAL_MS)
  }
}

function mayBeLocked(error: unknown, target: string): boolean {
  if (process.platform !== 'win32' || !LOCK_ERROR_CODES.includes((error as NodeJS.ErrnoException).code))
    return false
  try {
    // Windows reports the same code for a target that is a folder, which it never replaces.
    return !lstatSync(target).isDirectory()
  } catch {
    return true
  }
}

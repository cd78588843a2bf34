import { accessSync, constants, statfsSync, statSync } from 'node:fs'
import { dirname } from 'node:path'
import { type AskeeError, toFileError } from '@askee/core'

/**
 * With less free space than this, the disk counts as full. SQLite allocates 32 KiB at once for its WAL index. If that space is
 * missing, SQLite reports an I/O error instead of a full disk.
 */
const MIN_FREE_BYTES = 128 * 1024

/**
 * Finds the real cause of an SQLite I/O error by querying the file system. It does not open the file, because closing any
 * descriptor of it would release this process's SQLite locks.
 */
export function diagnoseSqliteIoError(path: string, error: unknown): AskeeError | undefined {
  const known = toFileError(error, path)
  if (known === undefined || known.code === 'file/disk-full') return known
  return toFileError(accessErrorAt(path), path) ?? known
}

function accessErrorAt(path: string): unknown {
  try {
    const folder = dirname(path)
    accessSync(folder, constants.W_OK)
    const found = statSync(path, { throwIfNoEntry: false })
    if (found?.isDirectory() === true) return { code: 'EISDIR' }
    if (found !== undefined) accessSync(path, constants.R_OK | constants.W_OK)
    const { bavail, bsize } = statfsSync(folder)
    return bavail * bsize < MIN_FREE_BYTES ? { code: 'ENOSPC' } : undefined
  } catch (refusal) {
    return refusal
  }
}

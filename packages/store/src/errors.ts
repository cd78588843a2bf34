import { accessSync, constants, statSync } from 'node:fs'
import { dirname } from 'node:path'
import { AskeeError, readFileSystemSize, toFileError } from '@askee/core'

/** The command by which the user confirms that older data was restored on purpose. */
export const ACCEPT_RESTORED_COMMAND = 'askee data accept-restored'
/**
 * With less free space than this, the disk counts as full. SQLite allocates 32 KiB at once for its WAL index. If that space is
 * missing, SQLite reports an I/O error instead of a full disk.
 */
const MIN_FREE_BYTES = 128 * 1024

/** An error about the file at `path`. The message is the path followed by `text`. */
export function pathError(code: string, path: string, text: string, options?: ErrorOptions): AskeeError {
  return new AskeeError(code, `${path} ${text}`, { path }, options)
}

export function damagedFileError(path: string, why: string, cause?: unknown): AskeeError {
  return pathError('store/damaged', path, `is damaged: ${why}. Restore it from a backup, if you have one.`, {
    cause,
  })
}

/** Whether the driver has met a damaged page. */
export function isCorruption(error: unknown): boolean {
  return /^SQLITE_(NOTADB|CORRUPT|IOERR_SHORT_READ)/.test((error as { code?: string } | null)?.code ?? '')
}

/** Maps driver errors for corruption and file system failures to Askee's codes, and returns other errors unchanged. */
export function asStoreError(path: string, error: unknown): unknown {
  if (error instanceof AskeeError) return error
  if ((error as { code?: string } | null)?.code === 'ERR_DLOPEN_FAILED') return driverError(error as Error)
  if (isCorruption(error)) {
    return damagedFileError(path, 'it is not a database, or its pages do not authenticate', error)
  }
  const known = toFileError(error, path)
  if (known === undefined || known.code === 'file/disk-full') return known ?? error
  return toFileError(accessErrorAt(path), path) ?? known
}

/** Explains why the driver's native library does not load. */
function driverError(cause: Error): AskeeError {
  const [, missing] = /version `((?:GLIBC|GLIBCXX|CXXABI)_[\d.]+)' not found/.exec(cause.message) ?? []
  if (missing === undefined) {
    const text = `SQLite's library does not load (${cause.message}). Install Askee again, on a disk from which programs may run.`
    return new AskeeError('store/no-driver', text, {}, { cause })
  }
  const lines = [
    `this system lacks ${missing}.`,
    "SQLite's prebuilt library needs glibc 2.34 and the C++ library of GCC 11.",
    'Compile it once for this system: askee doctor --build-sqlite',
    'More: askee help install#older-linux-systems',
  ]
  return new AskeeError('store/system-too-old', lines.join('\n'), {}, { cause })
}

/**
 * Finds the real cause of an SQLite I/O error by querying the file system. It does not open the file, because closing any
 * descriptor of it would release this process's SQLite locks.
 */
function accessErrorAt(path: string): unknown {
  try {
    const folder = dirname(path)
    accessSync(folder, constants.W_OK)
    const found = statSync(path, { throwIfNoEntry: false })
    if (found?.isDirectory() === true) return { code: 'EISDIR' }
    if (found !== undefined) accessSync(path, constants.R_OK | constants.W_OK)
    return readFileSystemSize(folder).freeBytes < MIN_FREE_BYTES ? { code: 'ENOSPC' } : undefined
  } catch (refusal) {
    return refusal
  }
}

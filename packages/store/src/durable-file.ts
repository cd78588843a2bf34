import { closeSync, fsyncSync, mkdirSync, openSync, rmSync, truncateSync, writeSync } from 'node:fs'
import { dirname } from 'node:path'
import { isDiskFull, orUndefined, renameWithRetrySync, retryWhileLocked, toFileError } from '@askee/core'

/**
 * Replaces a file atomically and durably: a crash leaves either the old or the new contents. Unlike `replaceFile` of
 * the keys package it is synchronous, and its temporary file has a fixed name.
 * @throws AskeeError `file/*` with the path and the cause
 */
export function writeDurably(path: string, bytes: Uint8Array): void {
  const temporary = `${path}.tmp`
  try {
    mkdirSync(dirname(path), { recursive: true, mode: 0o700 })
    retryWhileLocked(temporary, () => {
      rmSync(temporary, { force: true })
      withDescriptor(openSync(temporary, 'wx', 0o600), (file) => {
        for (let at = 0; at < bytes.byteLength;) at += writeSync(file, bytes, at)
        fsyncSync(file)
      })
    })
    renameWithRetrySync(temporary, path)
    syncDirectory(dirname(path))
  } catch (error) {
    // Emptied rather than deleted, because it marks the write as unfinished.
    if (isDiskFull(error)) orUndefined(() => truncateSync(temporary))
    throw toFileError(error, path) ?? error
  }
}

/** Syncs a directory, so that renames and deletions in it survive a power loss. */
export function syncDirectory(path: string): void {
  // Windows cannot open a directory; NTFS journals renames by itself.
  if (process.platform !== 'win32') withDescriptor(openSync(path, 'r'), fsyncSync)
}

/** Calls `use` with an open file descriptor, and then closes it. */
export function withDescriptor<T>(file: number, use: (file: number) => T): T {
  try {
    return use(file)
  } finally {
    closeSync(file)
  }
}

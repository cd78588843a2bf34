/** Second copies of small files. A copy starts with the SHA-256 of its contents, so it can be verified without any key. */
import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { bytesEqual, concat, retryWhileLocked, toFileError } from '@askee/core'

const DIGEST_BYTES = 32

/** Writes the copy of `path`, not atomically. Call it before replacing the file, so that an intact copy is never older. */
export function writeSecondCopy(path: string, bytes: Uint8Array): void {
  try {
    mkdirSync(dirname(path), { recursive: true, mode: 0o700 })
    retryWhileLocked(`${path}.copy`, () => {
      // A copy that a command created under sudo could not be overwritten.
      rmSync(`${path}.copy`, { force: true })
      writeFileSync(`${path}.copy`, concat(sha256(bytes), bytes), { mode: 0o600, flag: 'wx', flush: true })
    })
  } catch (error) {
    throw toFileError(error, path) ?? error
  }
}

/** Returns undefined if the copy is missing or damaged. */
export function readSecondCopy(path: string): Uint8Array | undefined {
  const stored = readIfReadable(`${path}.copy`)
  if (stored === undefined) return undefined
  const bytes = stored.subarray(DIGEST_BYTES)
  return bytesEqual(stored.subarray(0, DIGEST_BYTES), sha256(bytes)) ? bytes : undefined
}

/** Writes the copy unless it already holds `bytes`. */
export function refreshSecondCopy(path: string, bytes: Uint8Array): void {
  const copy = readSecondCopy(path)
  if (copy === undefined || !bytesEqual(copy, bytes)) writeSecondCopy(path, bytes)
}

/** Overwrites and deletes the copy of a key. */
export function eraseSecondCopy(path: string): void {
  const copy = `${path}.copy`
  if (!existsSync(copy)) return
  try {
    retryWhileLocked(copy, () =>
      writeFileSync(copy, new Uint8Array(statSync(copy).size), { flag: 'r+', flush: true }),
    )
  } finally {
    retryWhileLocked(copy, () => rmSync(copy))
  }
}

/** Returns undefined if the file is missing, or if the disk cannot read it. */
export function readIfReadable(path: string): Uint8Array | undefined {
  try {
    return new Uint8Array(readFileSync(path))
  } catch {
    return undefined
  }
}

function sha256(bytes: Uint8Array): Uint8Array {
  return createHash('sha256').update(bytes).digest()
}

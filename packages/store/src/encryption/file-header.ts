import { createHash } from 'node:crypto'
import { existsSync, fstatSync, openSync, readdirSync, readSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { AskeeError, bytesEqual, concat } from '@askee/core'
import { withDescriptor } from '../durable-file.ts'
import { pathError } from '../errors.ts'
import { type DatabaseKey, deriveDatabaseKey } from './cipher.ts'

export const PAGE_BYTES = 4096
const HEADER_BYTES = 24
const READ_BYTES = 1024 * 1024
const PLAIN = Buffer.from('SQLite format 3\0')
/**
 * The expected header bytes 16 to 23, which SQLite needs in plaintext. The cipher does not authenticate these bytes, so they are
 * compared with this constant. They hold the page size (4096), the write and read format, the bytes reserved in each page for
 * nonce and tag (64), and the payload fractions.
 */
const SETTINGS = Buffer.from('1000ffff40402020', 'hex')
/** Valid values of SQLite's file format bytes: 1 (rollback journal, only during creation) and 2 (write-ahead log). */
const FORMATS = [1, 2]
/**
 * Distinguishes a damaged header from a wrong key. The first 16 bytes of the file identify the key. If at least this many of them
 * match, the header counts as damaged. A wrong key matches that many with a probability of about 10^-13.
 */
const MIN_MATCHING_BYTES = 8

/** Whether a database file is missing, empty, plaintext SQLite or something else, such as an encrypted database. */
export function detectFileKind(path: string): 'missing' | 'empty' | 'plain' | 'other' {
  if (!existsSync(path)) return 'missing'
  const { header, size } = readHeader(path)
  if (size === 0) return 'empty'
  return bytesEqual(header.subarray(0, PLAIN.byteLength), PLAIN) ? 'plain' : 'other'
}

/**
 * Rejects a file that does not match the key, before SQLite opens it.
 * @throws AskeeError `store/wrong-key`, `store/swapped` when it is another database of the same store, `store/damaged`
 */
export function assertHeaderMatchesKey(path: string, key: DatabaseKey, storeKey: Uint8Array): void {
  const { header, size } = readHeader(path)
  const damaged = (why: string) => pathError('store/damaged', path, `${why}. Restore it from a backup.`)
  if (size < PAGE_BYTES) throw damaged(`is cut off: ${size} bytes are less than one page`)
  const matching = key.check.filter((byte, i) => byte === header[i]).length
  if (matching < MIN_MATCHING_BYTES) rejectForeignFile(path, header, storeKey)
  const expected = concat(key.check, SETTINGS)
  for (const at of [18, 19]) if (FORMATS.includes(header[at] ?? 0)) expected[at] = header[at] as number
  if (!bytesEqual(header, expected)) throw damaged(`is damaged in its first ${HEADER_BYTES} bytes`)
}

function rejectForeignFile(path: string, header: Uint8Array, storeKey: Uint8Array): never {
  for (const name of readdirSync(dirname(path))) {
    if (name === basename(path) || !existsSync(join(dirname(path), name))) continue
    if (!bytesEqual(deriveDatabaseKey(storeKey, name).check, header.subarray(0, 16))) continue
    const text = `${path} holds the database ${name}. Put the files back in place.`
    throw new AskeeError('store/swapped', text, { path, name })
  }
  const why = 'was encrypted with another key, or its beginning is destroyed'
  throw pathError('store/wrong-key', path, `${why}. Use the key it was made with, or a backup.`)
}

function readHeader(path: string): { header: Uint8Array; size: number } {
  return withDescriptor(openSync(path, 'r'), (file) => {
    const header = new Uint8Array(HEADER_BYTES)
    const length = readSync(file, header, 0, HEADER_BYTES, 0)
    return { header: header.subarray(0, length), size: fstatSync(file).size }
  })
}

export function digestOfFile(path: string): { bytes: number; sha256: string } {
  const hash = createHash('sha256')
  const piece = new Uint8Array(READ_BYTES)
  return withDescriptor(openSync(path, 'r'), (file) => {
    for (let bytes = 0; ;) {
      const length = readSync(file, piece, 0, READ_BYTES, null)
      if (length === 0) return { bytes, sha256: hash.digest('hex') }
      hash.update(piece.subarray(0, length))
      bytes += length
    }
  })
}

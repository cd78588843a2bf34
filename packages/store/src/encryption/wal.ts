import { existsSync, readFileSync, statSync } from 'node:fs'
import { endianness, uptime } from 'node:os'
import { bytesEqual } from '@askee/core'
import { PAGE_BYTES } from './file-header.ts'

/** Sizes and constants of the WAL and WAL index headers: https://sqlite.org/walformat.html */
const WAL_HEADER_BYTES = 32
const WAL_CHECKED_BYTES = 24
const FRAME_BYTES = 24 + PAGE_BYTES
const INDEX_HEADER_BYTES = 48
const INDEX_VERSION = 3007000
const BIG_ENDIAN_MAGIC = 0x377f0683

/**
 * The number of committed frames in SQLite's write-ahead log (WAL), according to the WAL index. SQLite silently treats a damaged
 * frame as the end of the log. The caller detects that loss by comparing this count with the frames that SQLite read.
 * @param late whether commits skip fsync. If so, an index from before the last reboot is ignored.
 * @returns 0 if the index is missing, torn or belongs to an older log
 */
export function countCommittedWalFrames(path: string, late: boolean): number {
  if (late && existsSync(`${path}-shm`) && statSync(`${path}-shm`).mtimeMs < bootTime()) return 0
  const index = readIfThere(`${path}-shm`)
  if (index === undefined || index.byteLength < 2 * INDEX_HEADER_BYTES) return 0
  const header = index.subarray(0, INDEX_HEADER_BYTES)
  if (!bytesEqual(header, index.subarray(INDEX_HEADER_BYTES, 2 * INDEX_HEADER_BYTES))) return 0
  const view = new DataView(header.buffer, header.byteOffset, header.byteLength)
  const little = endianness() === 'LE'
  if (view.getUint32(0, little) !== INDEX_VERSION || header[12] !== 1) return 0
  const log = readIfThere(`${path}-wal`)
  const salts = header.subarray(32, 40)
  if (log !== undefined && hasValidHeader(log) && !bytesEqual(salts, log.subarray(16, 24))) return 0
  return view.getUint32(16, little)
}

/** Whether the log holds commits after its first `frames` frames, which are all that SQLite could read. */
export function hasCommitsAfter(path: string, frames: number): boolean {
  const log = readIfThere(`${path}-wal`)
  if (log === undefined || log.byteLength === 0) return false
  if (!hasValidHeader(log)) return log.subarray(WAL_HEADER_BYTES).some((byte) => byte !== 0)
  const salts = log.subarray(16, 24)
  // A crash may have interrupted one commit, which was then never confirmed.
  let commits = 0
  for (
    let at = WAL_HEADER_BYTES + frames * FRAME_BYTES;
    at + FRAME_BYTES <= log.byteLength;
    at += FRAME_BYTES
  ) {
    const isCommit = log.subarray(at + 4, at + 8).some((byte) => byte !== 0)
    // Frames with other salts remain from an earlier log.
    if (isCommit && bytesEqual(log.subarray(at + 8, at + 16), salts) && ++commits > 1) return true
  }
  return false
}

/** The boot time in Unix milliseconds, comparable with file timestamps. */
function bootTime(): number {
  return performance.timeOrigin + (process.uptime() - uptime()) * 1000
}

/** Whether the database has a non-empty write-ahead log or rollback journal. */
export function hasJournal(path: string): boolean {
  return ['-wal', '-journal'].some((end) => existsSync(path + end) && statSync(path + end).size > 0)
}

function readIfThere(path: string): Uint8Array | undefined {
  return existsSync(path) ? readFileSync(path) : undefined
}

/** Verifies the checksum of the WAL header. */
function hasValidHeader(log: Uint8Array): boolean {
  if (log.byteLength < WAL_HEADER_BYTES) return false
  const view = new DataView(log.buffer, log.byteOffset, log.byteLength)
  const little = view.getUint32(0) !== BIG_ENDIAN_MAGIC
  let first = 0
  let second = 0
  for (let at = 0; at < WAL_CHECKED_BYTES; at += 8) {
    first = (first + view.getUint32(at, little) + second) >>> 0
    second = (second + view.getUint32(at + 4, little) + first) >>> 0
  }
  return first === view.getUint32(24) && second === view.getUint32(28)
}

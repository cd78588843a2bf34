/** The check of free disk space that precedes every large write, so that Askee never fills a disk (GOV-10). */
import { existsSync, statfsSync, statSync } from 'node:fs'
import { dirname, resolve } from 'node:path'
import { AskeeError, orUndefined } from '../errors.ts'
import { MIB } from '../units.ts'

/** Large writes leave this share of a disk free, up to `maxBytes`. */
export const DISK_RESERVE = { share: 0.05, maxBytes: 500e6 } as const
const MAX_UNCHECKED_BYTES = 4 * MIB

export interface DiskSpace {
  readonly device: number
  readonly freeBytes: number
  readonly reserveBytes: number
}

/** Disk space that is set aside for one write. */
export interface DiskClaim {
  /**
   * Reports that more bytes are on the disk.
   * @throws AskeeError `file/disk-full` if other programs have meanwhile taken half of the reserve
   */
  wrote(bytes: number): void
  /** Idempotent. */
  release(): void
}

/** The bytes that this thread's writes in progress have yet to write, by device. */
const claimedBytes = new Map<number, number>()

/** The size and the free space of the file system that holds `path`, which must exist. The size is 0 if it is unknown. */
export function readFileSystemSize(path: string): { totalBytes: number; freeBytes: number } {
  const { bavail, blocks, bsize, frsize } = statfsSync(path)
  // Linux counts blocks in `frsize`, and `bsize` is 256 times that on virtiofs. Older versions of Node lack `frsize`.
  const blockBytes = frsize || bsize
  return { totalBytes: blocks * blockBytes, freeBytes: bavail * blockBytes }
}

/**
 * Measures the disk that holds `path`, which need not exist yet.
 * @returns undefined if the file system reports no size. Only a failed write then shows that it is full
 */
export function measureDisk(path: string): DiskSpace | undefined {
  let existing = resolve(path)
  while (!existsSync(existing) && dirname(existing) !== existing) existing = dirname(existing)
  return orUndefined(() => {
    const { totalBytes, freeBytes } = readFileSystemSize(existing)
    if (totalBytes === 0) return undefined
    const reserveBytes = Math.min(DISK_RESERVE.maxBytes, Math.floor(DISK_RESERVE.share * totalBytes))
    return { device: statSync(existing).dev, freeBytes, reserveBytes }
  })
}

/** The free space beyond the reserve that no write has claimed. It is negative if the reserve is not whole. */
export function availableDiskBytes(path: string): number {
  const disk = measureDisk(path)
  return disk === undefined ? Number.POSITIVE_INFINITY : disk.freeBytes - unavailableBytes(disk)
}

/**
 * Checks that `bytes` fit now. A write that other writes may overlap needs {@link claimDiskSpace} instead.
 * @throws AskeeError `file/disk-full`
 */
export function assertDiskSpace(path: string, bytes: number): void {
  claimDiskSpace(path, bytes).release()
}

/**
 * Sets space aside for a write, so that concurrent writes do not count on the same free space.
 * @throws AskeeError `file/disk-full`
 */
export function claimDiskSpace(path: string, bytes: number): DiskClaim {
  const disk = measureDisk(path)
  if (disk === undefined) return { wrote: () => {}, release: () => {} }
  const { device, freeBytes, reserveBytes } = disk
  // NaN would spoil the sum of all claims for as long as the process runs.
  if (!Number.isFinite(bytes)) throw new RangeError(`expected a number of bytes, received ${bytes}`)
  if (freeBytes - unavailableBytes(disk) < bytes) throw diskFullError(path, bytes, disk)
  let [left, unchecked] = [0, 0]
  const setLeft = (next: number): void => {
    claimedBytes.set(device, (claimedBytes.get(device) ?? 0) + next - left)
    left = next
  }
  setLeft(bytes)
  return {
    wrote(written) {
      setLeft(Math.max(0, left - written))
      unchecked += written
      if (unchecked < Math.min(MAX_UNCHECKED_BYTES, reserveBytes / 4)) return
      unchecked = 0
      const now = measureDisk(path)
      // Not the whole reserve, or any small write of another program would end a download that just fits.
      if (now === undefined || now.freeBytes >= reserveBytes / 2) return
      setLeft(0)
      throw diskFullError(path, bytes, now)
    },
    release: () => setLeft(0),
  }
}

/**
 * Passes on a stream of unknown length, and claims the space of each piece until the next is requested.
 * @throws AskeeError `file/disk-full`
 */
export async function* claimingDiskSpace<Piece extends Uint8Array | string>(
  path: string,
  pieces: Iterable<Piece> | AsyncIterable<Piece>,
): AsyncGenerator<Piece> {
  for await (const piece of pieces) {
    const claim = claimDiskSpace(path, Buffer.byteLength(piece))
    try {
      yield piece
    } finally {
      claim.release()
    }
  }
}

function unavailableBytes({ device, reserveBytes }: DiskSpace): number {
  return reserveBytes + (claimedBytes.get(device) ?? 0)
}

function diskFullError(path: string, bytes: number, disk: DiskSpace): AskeeError {
  const megabytes = (count: number): string => `${Math.ceil(count / 1e5) / 10} MB`
  const missing = bytes + unavailableBytes(disk) - disk.freeBytes
  const text = `${path}: the disk is too full. ${megabytes(disk.freeBytes)} are free, and Askee leaves a reserve of ${megabytes(disk.reserveBytes)}. Free at least ${megabytes(missing)} and try again.`
  return new AskeeError('file/disk-full', text, { path })
}

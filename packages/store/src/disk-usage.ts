import { rm, stat, writeFile } from 'node:fs/promises'
import { join } from 'node:path'

const DEFAULT_ALLOCATION_UNIT = 4096
/** `stat` reports allocated space in units of this size on every platform. */
export const STAT_BLOCK_BYTES = 512
/** The estimated disk space of one directory entry, assuming a 70-character name and directory blocks that are a third full. */
const DIRECTORY_ENTRY_BYTES = 256

/** The disk space that a file of `length` bytes uses: whole allocation units plus its directory entry. */
export function fileDiskBytes(length: number, allocationUnit = DEFAULT_ALLOCATION_UNIT): number {
  return Math.ceil(length / allocationUnit) * allocationUnit + DIRECTORY_ENTRY_BYTES
}

/**
 * Measures the disk space that a one-byte file takes in `directory`. The result is at least 4 KiB, and exactly 4 KiB if the disk
 * is full or read-only. `statfs` cannot be used, because it reports the transfer size on NFS and the largest record size on ZFS.
 */
export async function measureAllocationUnit(directory: string): Promise<number> {
  const probe = join(directory, 'allocation-probe.tmp')
  try {
    await writeFile(probe, '.', { mode: 0o600 })
    return Math.max(DEFAULT_ALLOCATION_UNIT, (await stat(probe)).blocks * STAT_BLOCK_BYTES)
  } catch {
    return DEFAULT_ALLOCATION_UNIT
  } finally {
    await rm(probe, { force: true }).catch(() => undefined)
  }
}

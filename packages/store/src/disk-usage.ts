import { rm, stat, writeFile } from 'node:fs/promises'
import { join } from 'node:path'

const DEFAULT_ALLOCATION_UNIT = 4096
/** `stat` reports allocated space in units of this size on every platform. */
const STAT_BLOCK_BYTES = 512
/** The estimated disk space of one directory entry, assuming a 70-character name and directory blocks that are a third full. */
const DIRECTORY_ENTRY_BYTES = 256

/** The disk space that a file of `length` bytes uses: whole allocation units plus its directory entry. */
export function fileDiskBytes(length: number, allocationUnit = DEFAULT_ALLOCATION_UNIT): number {
  return Math.ceil(length / allocationUnit) * allocationUnit + DIRECTORY_ENTRY_BYTES
}

/**
 * The space that the file system of `directory` allocates for a one-byte file, or 4 KiB if that is more. It is measured because
 * `statfs` reports the transfer size on NFS and the largest record size on ZFS. A full or read-only disk gives 4 KiB.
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

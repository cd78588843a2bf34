import { availableDiskBytes } from '@askee/core'
import type { ReservableBlockStore } from '@askee/store'

/** The space for the results in `directory`. Within the storage limit and on the disk alike, they evict unused `blocks`. */
export function createResultQuota(
  blocks: ReservableBlockStore,
  directory: string,
): { reserve(bytes: number): number; freeDiskBytes(wanted: number): number } {
  return {
    reserve: blocks.reserve,
    freeDiskBytes(wanted) {
      const available = availableDiskBytes(directory)
      // The file may need a new subdirectory.
      const needed = blocks.diskBytes(wanted) + blocks.diskBytes(1)
      // If this fails, the result keeps waiting, and its job shows that the disk is full.
      if (available < needed) blocks.makeDiskSpace(needed).catch(() => undefined)
      return available
    },
  }
}

/**
 * Stores the content of in-memory files. The first block doubles until it has 64 KiB; a table lists further blocks of
 * that size. A large file is therefore never copied as it grows, and takes little more memory than its size.
 */
import { allocateBlock, blockSize, freeBlock, getField, heapBase, setField } from './memory'

const BLOCK_BYTES: u32 = 65_536

/** Field offsets at the start of a file's inode: its first block, and the table of further blocks. */
const FIRST: u32 = 0
const TABLE: u32 = 4
/** Offset of the field with the total size of the file's blocks. */
const CAPACITY: u32 = 8
/** Bytes reserved at the start of an inode, for either the fields above or those of a directory. */
export const CONTENT_FIELDS_BYTES: u32 = 24

/** Returns the memory address of a byte of the file. Bytes are contiguous up to the next multiple of `BLOCK_BYTES`. */
export function contentAddress(inode: u32, position: u32): u32 {
  const index = position / BLOCK_BYTES
  const block = index == 0 ? getField(inode, FIRST) : getField(getField(inode, TABLE), (index - 1) * 4)
  return heapBase + block + (position % BLOCK_BYTES)
}

/** Returns how many bytes from `position` on are contiguous in memory, up to `end`. */
export function contiguousBytes(position: u32, end: u32): u32 {
  return min(end - position, BLOCK_BYTES - (position % BLOCK_BYTES))
}

/** Grows a file's capacity to at least `bytes`. Returns false if memory is exhausted. */
export function reserveCapacity(inode: u32, bytes: u64): bool {
  if (bytes > u32.MAX_VALUE - BLOCK_BYTES) return false
  let capacity = getField(inode, CAPACITY)
  if (bytes > capacity && capacity < BLOCK_BYTES) {
    const larger = blockSize(min(<u32>bytes, BLOCK_BYTES))
    if (!enlarge(inode, FIRST, capacity, larger)) return false
    capacity = larger
    setField(inode, CAPACITY, capacity)
  }
  for (; bytes > capacity; capacity += BLOCK_BYTES) {
    const tableBytes = (capacity / BLOCK_BYTES - 1) * 4
    const block = allocateBlock(BLOCK_BYTES)
    if (block == 0) return false
    const isFull = tableBytes == 0 || tableBytes == blockSize(tableBytes)
    if (isFull && !enlarge(inode, TABLE, tableBytes, tableBytes + 4)) {
      freeBlock(block, BLOCK_BYTES)
      return false
    }
    setField(getField(inode, TABLE), tableBytes, block)
    setField(inode, CAPACITY, capacity + BLOCK_BYTES)
  }
  return true
}

/** Replaces the block that a field of the inode points to with a larger copy. Returns false if memory is exhausted. */
function enlarge(inode: u32, field: u32, bytes: u32, largerBytes: u32): bool {
  const block = allocateBlock(largerBytes)
  if (block == 0) return false
  if (bytes > 0) {
    memory.copy(heapBase + block, heapBase + getField(inode, field), bytes)
    freeBlock(getField(inode, field), bytes)
  }
  setField(inode, field, block)
  return true
}

export function freeContent(inode: u32): void {
  const capacity = getField(inode, CAPACITY)
  if (capacity > 0) freeBlock(getField(inode, FIRST), min(capacity, BLOCK_BYTES))
  if (capacity > BLOCK_BYTES) {
    const tableBytes = (capacity / BLOCK_BYTES - 1) * 4
    for (let at: u32 = 0; at < tableBytes; at += 4) freeBlock(getField(getField(inode, TABLE), at), BLOCK_BYTES)
    freeBlock(getField(inode, TABLE), tableBytes)
  }
  setField(inode, CAPACITY, 0)
}

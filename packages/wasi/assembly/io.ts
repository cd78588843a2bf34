/** Reads, writes and resizes the content of inodes. */
import { inputRead } from './abi'
import { contentAddress, contiguousBytes, freeContent, reserveCapacity } from './content'
import { NOSPC, OK } from './errno'
import { readImage } from './image'
import { getField64, setField, setField64 } from './memory'
import {
  IN_IMAGE, IN_INPUT, IN_MEMORY, INODE_SIZE, INODE_SOURCE, INODE_START, inodeSize, inodeSource, inodeType,
  markModified, NULL_DEVICE, RANDOM_DEVICE, TYPE_DEVICE,
} from './nodes'
import { failToCopy } from './output'
import { random_get } from './random'

/** Copies up to `length` bytes of a file or device to `address`, and returns how many were copied. */
export function readInode(inode: u32, position: u64, address: u32, length: u32): u32 {
  const source = inodeSource(inode)
  if (inodeType(inode) == TYPE_DEVICE) {
    if (source == NULL_DEVICE) return 0
    if (source == RANDOM_DEVICE) random_get(address, length)
    else memory.fill(address, 0, length)
    return length
  }
  if (position >= inodeSize(inode) || length == 0) return 0
  const bytes = <u32>min<u64>(length, inodeSize(inode) - position)
  const offset = getField64(inode, INODE_START) + position
  if (source == IN_IMAGE) readImage(address, offset, bytes)
  else if (source == IN_INPUT) {
    if (<u32>inputRead(address, <u32>offset, bytes) != bytes) unreachable()
  } else {
    const start = <u32>position
    for (let at = start; at < start + bytes; at += contiguousBytes(at, start + bytes))
      memory.copy(address + at - start, contentAddress(inode, at), contiguousBytes(at, start + bytes))
  }
  return bytes
}

/** Gives the task its own copy of a sent file's first `size` bytes. Traps without memory, because few programs check a write. */
export function copyToMemory(inode: u32, size: u64): void {
  if (inodeSource(inode) == IN_MEMORY) return
  if (!reserveCapacity(inode, size)) failToCopy()
  const end = <u32>size
  for (let at: u32 = 0; at < end; at += contiguousBytes(at, end))
    readInode(inode, at, contentAddress(inode, at), contiguousBytes(at, end))
  setField(inode, INODE_SOURCE, IN_MEMORY)
}

/** Writes to a device or a file. A hole before `position` is filled with zeros. */
export function writeInode(inode: u32, position: u64, address: u32, length: u32): i32 {
  if (inodeType(inode) == TYPE_DEVICE || length == 0) return OK
  copyToMemory(inode, inodeSize(inode))
  if (position > u32.MAX_VALUE || !reserveCapacity(inode, position + length)) return NOSPC
  if (position > inodeSize(inode)) resizeInode(inode, position)
  const start = <u32>position
  const end = start + length
  for (let at = start; at < end; at += contiguousBytes(at, end))
    memory.copy(contentAddress(inode, at), address + at - start, contiguousBytes(at, end))
  if (end > inodeSize(inode)) setField64(inode, INODE_SIZE, end)
  markModified(inode)
  return OK
}

/** Truncates a file, or extends it with zeros. */
export function resizeInode(inode: u32, size: u64): i32 {
  copyToMemory(inode, min(size, inodeSize(inode)))
  if (size == 0) freeContent(inode)
  else if (!reserveCapacity(inode, size)) return NOSPC
  const end = <u32>size
  for (let at = <u32>inodeSize(inode); at < end; at += contiguousBytes(at, end))
    memory.fill(contentAddress(inode, at), 0, contiguousBytes(at, end))
  setField64(inode, INODE_SIZE, size)
  markModified(inode)
  return OK
}

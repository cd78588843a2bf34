/** Inodes for files, directories, symbolic links, devices and streams. directory.ts maps names to them. */
import { currentDate, START_TIME } from './clock'
import { CONTENT_FIELDS_BYTES, freeContent } from './content'
import { INVAL, OK } from './errno'
import { allocateBlock, freeBlock, getField, getField64, heapBase, setField, setField64 } from './memory'

/** The WASI file type numbers. */
export const TYPE_STREAM: u32 = 0
export const TYPE_DEVICE: u32 = 2
export const TYPE_DIRECTORY: u32 = 3
export const TYPE_FILE: u32 = 4
export const TYPE_SYMLINK: u32 = 7

/** The possible sources of an inode's content. A change first copies it to memory. */
export const IN_MEMORY: u32 = 0
export const IN_INPUT: u32 = 1
export const IN_IMAGE: u32 = 2
export const NULL_DEVICE: u32 = 3
export const ZERO_DEVICE: u32 = 4
export const RANDOM_DEVICE: u32 = 5
export const STDOUT: u32 = 6
export const STDERR: u32 = 7

/** Field offsets in an inode. The fields of content.ts, or of directory.ts for a directory, come before these. */
const TYPE: u32 = CONTENT_FIELDS_BYTES
export const INODE_SOURCE: u32 = TYPE + 4
const LINKS: u32 = TYPE + 8
/** Offset of the reference count: the directory entries and open files that refer to the inode. */
const REFERENCES: u32 = TYPE + 12
const NUMBER: u32 = TYPE + 16
/** Offset of the field with the file size, or with the number of children for a directory of the image. */
export const INODE_SIZE: u32 = TYPE + 24
/** Offset of the field that locates a file's bytes in the input or image, or a directory's first child in the index. */
export const INODE_START: u32 = TYPE + 32
const ACCESSED: u32 = TYPE + 40
const MODIFIED: u32 = TYPE + 48
const CHANGED: u32 = TYPE + 56
/** Offset of the field with the record of a file's path in report.ts, or 0. */
export const TOUCHED_RECORD: u32 = TYPE + 64
const INODE_BYTES: u32 = TYPE + 68

export let lastInodeNumber: u64 = 0

/** Creates an inode with a reference count of zero. Returns 0 if memory is exhausted. */
export function createInode(type: u32, source: u32, start: u64 = 0, size: u64 = 0): u32 {
  const inode = allocateBlock(INODE_BYTES)
  if (inode == 0) return 0
  memory.fill(heapBase + inode, 0, INODE_BYTES)
  setField(inode, TYPE, type)
  setField(inode, INODE_SOURCE, source)
  setField64(inode, NUMBER, ++lastInodeNumber)
  setField64(inode, INODE_START, start)
  setField64(inode, INODE_SIZE, size)
  setAllTimes(inode, source == IN_MEMORY ? currentDate() : START_TIME)
  return inode
}

export function setAllTimes(inode: u32, time: u64): void {
  for (let field = ACCESSED; field <= CHANGED; field += 8) setField64(inode, field, time)
}

export function inodeType(inode: u32): u32 {
  return getField(inode, TYPE)
}

export function inodeSource(inode: u32): u32 {
  return getField(inode, INODE_SOURCE)
}

export function inodeSize(inode: u32): u64 {
  return getField64(inode, INODE_SIZE)
}

export function inodeNumber(inode: u32): u64 {
  return getField64(inode, NUMBER)
}

export function retainInode(inode: u32): void {
  setField(inode, REFERENCES, getField(inode, REFERENCES) + 1)
}

/** Decrements an inode's reference count, and frees the inode when the count reaches zero. */
export function releaseInode(inode: u32): void {
  setField(inode, REFERENCES, getField(inode, REFERENCES) - 1)
  if (getField(inode, REFERENCES) != 0) return
  if (inodeType(inode) != TYPE_DIRECTORY) freeContent(inode)
  freeBlock(inode, INODE_BYTES)
}

export function addLinks(inode: u32, count: i32): void {
  setField(inode, LINKS, getField(inode, LINKS) + count)
}

export function markModified(inode: u32): void {
  setField64(inode, MODIFIED, currentDate())
  setField64(inode, CHANGED, currentDate())
}

const SET_ACCESSED: i32 = 1
const SET_ACCESSED_NOW: i32 = 2
const SET_MODIFIED: i32 = 4
const SET_MODIFIED_NOW: i32 = 8

export function setTimes(inode: u32, accessed: u64, modified: u64, flags: i32): i32 {
  // A time and "now" exclude each other.
  if ((flags & (flags >> 1) & (SET_ACCESSED | SET_MODIFIED)) != 0) return INVAL
  if ((flags & SET_ACCESSED) != 0) setField64(inode, ACCESSED, accessed)
  if ((flags & SET_ACCESSED_NOW) != 0) setField64(inode, ACCESSED, currentDate())
  if ((flags & SET_MODIFIED) != 0) setField64(inode, MODIFIED, modified)
  if ((flags & SET_MODIFIED_NOW) != 0) setField64(inode, MODIFIED, currentDate())
  setField64(inode, CHANGED, currentDate())
  return OK
}

/** Writes a WASI `filestat`. */
export function writeStat(inode: u32, result: u32): void {
  store<u64>(result, 0)
  store<u64>(result + 8, inodeNumber(inode))
  store<u64>(result + 16, inodeType(inode))
  store<u64>(result + 24, getField(inode, LINKS))
  store<u64>(result + 32, inodeType(inode) == TYPE_DIRECTORY ? 0 : inodeSize(inode))
  memory.copy(result + 40, heapBase + inode + ACCESSED, 24)
}

/** Inodes for files, directories, symbolic links, devices and streams. directory.ts maps names to them. */
import { now, START_TIME } from './clock'
import { CONTENT_BYTES, freeContent } from './content'
import { INVAL, OK } from './errno'
import { allocateBlock, base, freeBlock, get, get64, set, set64 } from './memory'

/** The WASI file type numbers. */
export const STREAM: u32 = 0
export const DEVICE: u32 = 2
export const DIRECTORY: u32 = 3
export const FILE: u32 = 4
export const SYMLINK: u32 = 7

/** The possible sources of an inode's content. Only content in memory can be modified. */
export const IN_MEMORY: u32 = 0
export const IN_INPUT: u32 = 1
export const IN_IMAGE: u32 = 2
export const NULL_DEVICE: u32 = 3
export const ZERO_DEVICE: u32 = 4
export const RANDOM_DEVICE: u32 = 5
export const STDOUT: u32 = 6
export const STDERR: u32 = 7

/** Field offsets in an inode. The fields of content.ts, or of directory.ts for a directory, come before these. */
const TYPE: u32 = CONTENT_BYTES
const SOURCE: u32 = TYPE + 4
const LINKS: u32 = TYPE + 8
/** Offset of the reference count: the directory entries and open files that refer to the inode. */
const REFERENCES: u32 = TYPE + 12
const NUMBER: u32 = TYPE + 16
/** Offset of the field with the file size, or with the number of children for a directory of the image. */
export const SIZE: u32 = TYPE + 24
/** Offset of the field that locates a file's bytes in the input or image, or a directory's first child in the index. */
export const START: u32 = TYPE + 32
const ACCESSED: u32 = TYPE + 40
const MODIFIED: u32 = TYPE + 48
const CHANGED: u32 = TYPE + 56
const NODE_BYTES: u32 = TYPE + 64

let lastNumber: u64 = 0

/** Creates an inode with a reference count of zero. Returns 0 if memory is exhausted. */
export function createNode(type: u32, source: u32, start: u64 = 0, size: u64 = 0): u32 {
  const node = allocateBlock(NODE_BYTES)
  if (node == 0) return 0
  memory.fill(base + node, 0, NODE_BYTES)
  set(node, TYPE, type)
  set(node, SOURCE, source)
  set64(node, NUMBER, ++lastNumber)
  set64(node, START, start)
  set64(node, SIZE, size)
  const time = source == IN_MEMORY ? now : START_TIME
  for (let field = ACCESSED; field <= CHANGED; field += 8) set64(node, field, time)
  return node
}

export function typeOf(node: u32): u32 {
  return get(node, TYPE)
}

export function sourceOf(node: u32): u32 {
  return get(node, SOURCE)
}

export function sizeOf(node: u32): u64 {
  return get64(node, SIZE)
}

export function numberOf(node: u32): u64 {
  return get64(node, NUMBER)
}

export function retain(node: u32): void {
  set(node, REFERENCES, get(node, REFERENCES) + 1)
}

/** Decrements an inode's reference count, and frees the inode when the count reaches zero. */
export function release(node: u32): void {
  set(node, REFERENCES, get(node, REFERENCES) - 1)
  if (get(node, REFERENCES) != 0) return
  if (typeOf(node) != DIRECTORY) freeContent(node)
  freeBlock(node, NODE_BYTES)
}

export function addLinks(node: u32, count: i32): void {
  set(node, LINKS, get(node, LINKS) + count)
}

export function markModified(node: u32): void {
  set64(node, MODIFIED, now)
  set64(node, CHANGED, now)
}

const SET_ACCESSED: i32 = 1
const SET_ACCESSED_NOW: i32 = 2
const SET_MODIFIED: i32 = 4
const SET_MODIFIED_NOW: i32 = 8

export function setTimes(node: u32, accessed: u64, modified: u64, flags: i32): i32 {
  // A time and "now" exclude each other.
  if ((flags & (flags >> 1) & (SET_ACCESSED | SET_MODIFIED)) != 0) return INVAL
  if ((flags & SET_ACCESSED) != 0) set64(node, ACCESSED, accessed)
  if ((flags & SET_ACCESSED_NOW) != 0) set64(node, ACCESSED, now)
  if ((flags & SET_MODIFIED) != 0) set64(node, MODIFIED, modified)
  if ((flags & SET_MODIFIED_NOW) != 0) set64(node, MODIFIED, now)
  set64(node, CHANGED, now)
  return OK
}

/** Writes a WASI `filestat`. */
export function writeStat(node: u32, result: u32): void {
  store<u64>(result, 0)
  store<u64>(result + 8, numberOf(node))
  store<u64>(result + 16, typeOf(node))
  store<u64>(result + 24, get(node, LINKS))
  store<u64>(result + 32, typeOf(node) == DIRECTORY ? 0 : sizeOf(node))
  memory.copy(result + 40, base + node + ACCESSED, 24)
}

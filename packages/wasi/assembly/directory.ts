/**
 * Directory entries. One hash table indexes them by directory and name, and each directory keeps a linked list of its
 * entries in creation order. Functions take the file name from `nameBuffer`, which `setName` fills.
 */
import { findInImage, loadFromImage } from './image'
import { allocateBlock, allocateOrTrap, freeBlock, getField, heapBase, setField } from './memory'
import { addLinks, IN_IMAGE, inodeSize, inodeSource, inodeType, releaseInode, retainInode, TYPE_DIRECTORY } from './nodes'

export const MAX_NAME_BYTES: u32 = 1024

/** Field offsets at the start of a directory's inode. */
const FIRST: u32 = 0
const LAST: u32 = 4
/** Offset of the field that caches where the last listing began, so that the next need not search from the start. */
const CURSOR: u32 = 8
/** Offset of the field with the directory's entry in its parent, which is 0 for the root and after removal. */
const OWN_ENTRY: u32 = 12
const LAST_COOKIE: u32 = 16
/** Offset of the flag that is set once all of the directory's children were loaded from the image. */
const IS_LOADED: u32 = 20

/** Field offsets in a directory entry. */
const NEXT_IN_BUCKET: u32 = 0
const HASH: u32 = 4
export const ENTRY_PARENT: u32 = 8
export const ENTRY_INODE: u32 = 12
const ENTRY_PREVIOUS: u32 = 16
export const ENTRY_NEXT: u32 = 20
/** Offset of the entry's `fd_readdir` cookie, which does not change when other entries are removed. */
export const ENTRY_COOKIE: u32 = 24
export const ENTRY_FLAGS: u32 = 28
export const ENTRY_NAME_LENGTH: u32 = 32
export const ENTRY_NAME: u32 = 36

/** Flag for an entry that is left out of listings, and cannot be removed or renamed. */
export const FLAG_HIDDEN: u32 = 1
/** Flag for an entry that came with the task. */
const FLAG_SENT: u32 = 2
/** Flag for a hidden entry that is left out of the task's output too. */
export const FLAG_SCRATCH: u32 = 4
/** The cookie of a directory's first entry. Cookies 0 and 1 belong to `.` and `..`. */
const FIRST_COOKIE: u32 = 2

export let rootDirectory: u32 = 0
/** Holds the file name that the next lookup or insertion uses. */
export let nameBuffer: u32 = 0
export let nameLength: u32 = 0

let buckets: u32 = 0
let bucketCount: u32 = 0
let entryCount: u32 = 0

export function initDirectories(rootInode: u32): void {
  rootDirectory = rootInode
  retainInode(rootDirectory)
  addLinks(rootDirectory, 1)
  nameBuffer = allocateOrTrap(MAX_NAME_BYTES)
  bucketCount = 64
  buckets = allocateOrTrap(bucketCount * 4)
}

export function setName(address: u32, length: u32): void {
  if (length > MAX_NAME_BYTES) unreachable()
  memory.copy(heapBase + nameBuffer, address, length)
  nameLength = length
}

/** Hashes the name in `nameBuffer` with FNV-1a, seeded with the directory. */
function hashOfName(directory: u32): u32 {
  let hash = directory
  for (let at: u32 = 0; at < nameLength; at++) hash = (hash ^ load<u8>(heapBase + nameBuffer + at)) * 0x0100_0193
  return hash ^ (hash >> 16)
}

function bucketOf(hash: u32): u32 {
  return buckets + (hash & (bucketCount - 1)) * 4
}

/** Looks up the name in `nameBuffer` without reading the image. Returns the entry, or 0 if there is none. */
export function findLoadedEntry(directory: u32): u32 {
  let entry = getField(bucketOf(hashOfName(directory)), 0)
  for (; entry != 0; entry = getField(entry, NEXT_IN_BUCKET)) {
    if (getField(entry, ENTRY_PARENT) != directory || getField(entry, ENTRY_NAME_LENGTH) != nameLength) continue
    if (memory.compare(heapBase + entry + ENTRY_NAME, heapBase + nameBuffer, nameLength) == 0) break
  }
  return entry
}

/** Looks up the name in `nameBuffer` in a directory. Returns the entry, or 0 if there is none. */
export function findEntry(directory: u32): u32 {
  const entry = findLoadedEntry(directory)
  return entry == 0 && hasUnloadedEntries(directory) ? findInImage(directory) : entry
}

function hasUnloadedEntries(directory: u32): bool {
  return inodeSource(directory) == IN_IMAGE && getField(directory, IS_LOADED) == 0
}

/** Adds an inode to a directory under the name in `nameBuffer`. Returns the entry, or 0 if memory is exhausted. */
export function addEntry(directory: u32, inode: u32, flags: u32): u32 {
  const entry = allocateBlock(ENTRY_NAME + nameLength)
  if (entry == 0) return 0
  if (++entryCount > bucketCount) doubleBuckets()
  setField(entry, HASH, hashOfName(directory))
  insertIntoBucket(entry)
  setField(entry, ENTRY_PARENT, directory)
  setField(entry, ENTRY_INODE, inode)
  setField(entry, ENTRY_FLAGS, flags)
  setField(entry, ENTRY_NAME_LENGTH, nameLength)
  memory.copy(heapBase + entry + ENTRY_NAME, heapBase + nameBuffer, nameLength)

  const last = getField(directory, LAST)
  setField(entry, ENTRY_PREVIOUS, last)
  setField(entry, ENTRY_NEXT, 0)
  if (last == 0) setField(directory, FIRST, entry)
  else setField(last, ENTRY_NEXT, entry)
  setField(directory, LAST, entry)
  const cookie = max(getField(directory, LAST_COOKIE) + 1, FIRST_COOKIE)
  setField(directory, LAST_COOKIE, cookie)
  setField(entry, ENTRY_COOKIE, cookie)

  retainInode(inode)
  addLinks(inode, 1)
  if (inodeType(inode) == TYPE_DIRECTORY) setField(inode, OWN_ENTRY, entry)
  return entry
}

/** Adds an entry that came with the task. Traps if memory is exhausted. */
export function addFixedEntry(directory: u32, inode: u32, flags: u32): u32 {
  const entry = inode == 0 ? 0 : addEntry(directory, inode, flags | FLAG_SENT)
  if (entry == 0) unreachable()
  return entry
}

function insertIntoBucket(entry: u32): void {
  const bucket = bucketOf(getField(entry, HASH))
  setField(entry, NEXT_IN_BUCKET, getField(bucket, 0))
  setField(bucket, 0, entry)
}

/** Doubles the hash table. If memory is exhausted, the old table stays in use. */
function doubleBuckets(): void {
  const old = buckets
  const oldBytes = bucketCount * 4
  const larger = allocateBlock(oldBytes * 2)
  if (larger == 0) return
  memory.fill(heapBase + larger, 0, oldBytes * 2)
  buckets = larger
  bucketCount *= 2
  for (let at: u32 = 0; at < oldBytes; at += 4) {
    let entry = getField(old, at)
    while (entry != 0) {
      const next = getField(entry, NEXT_IN_BUCKET)
      insertIntoBucket(entry)
      entry = next
    }
  }
  freeBlock(old, oldBytes)
}

export function removeEntry(entry: u32): void {
  // NEXT_IN_BUCKET is at offset 0, so a bucket can stand in for the entry before its first.
  let before = bucketOf(getField(entry, HASH))
  while (getField(before, NEXT_IN_BUCKET) != entry) before = getField(before, NEXT_IN_BUCKET)
  setField(before, NEXT_IN_BUCKET, getField(entry, NEXT_IN_BUCKET))
  entryCount--

  const directory = getField(entry, ENTRY_PARENT)
  const previous = getField(entry, ENTRY_PREVIOUS)
  const next = getField(entry, ENTRY_NEXT)
  if (previous == 0) setField(directory, FIRST, next)
  else setField(previous, ENTRY_NEXT, next)
  if (next == 0) setField(directory, LAST, previous)
  else setField(next, ENTRY_PREVIOUS, previous)
  if (getField(directory, CURSOR) == entry) setField(directory, CURSOR, previous)

  const inode = getField(entry, ENTRY_INODE)
  if (inodeType(inode) == TYPE_DIRECTORY && getField(inode, OWN_ENTRY) == entry) setField(inode, OWN_ENTRY, 0)
  addLinks(inode, -1)
  releaseInode(inode)
  freeBlock(entry, ENTRY_NAME + getField(entry, ENTRY_NAME_LENGTH))
}

/** Removes an entry for the program, so that no later lookup finds it in the image again. It overwrites `nameBuffer`. */
export function unlinkEntry(entry: u32): void {
  if ((getField(entry, ENTRY_FLAGS) & FLAG_SENT) != 0) loadEntries(getField(entry, ENTRY_PARENT))
  removeEntry(entry)
}

export function isEmptyDirectory(directory: u32): bool {
  return firstEntry(directory) == 0 && !(hasUnloadedEntries(directory) && inodeSize(directory) > 0)
}

function loadEntries(directory: u32): void {
  if (!hasUnloadedEntries(directory)) return
  loadFromImage(directory)
  setField(directory, IS_LOADED, 1)
}

/** Removes an entry that may have children, such as the hidden /tmp, so that a new file can take its name. */
export function displaceEntry(entry: u32): void {
  // Keep the inode, because its children still refer to it.
  retainInode(getField(entry, ENTRY_INODE))
  removeEntry(entry)
}

export function isHiddenDirectory(entry: u32): bool {
  return entry != 0 && (getField(entry, ENTRY_FLAGS) & FLAG_HIDDEN) != 0 &&
    inodeType(getField(entry, ENTRY_INODE)) == TYPE_DIRECTORY
}

export function unhideEntry(entry: u32): void {
  setField(entry, ENTRY_FLAGS, getField(entry, ENTRY_FLAGS) & ~(FLAG_HIDDEN | FLAG_SCRATCH))
}

export function entryInParent(directory: u32): u32 {
  return getField(directory, OWN_ENTRY)
}

/** Returns a directory's parent. The root and removed directories are their own parents. */
export function parentDirectory(directory: u32): u32 {
  return entryInParent(directory) == 0 ? directory : getField(entryInParent(directory), ENTRY_PARENT)
}

/** Returns a directory's first entry, without loading any from the image. */
export function firstEntry(directory: u32): u32 {
  return getField(directory, FIRST)
}

/** Returns a directory's first entry whose cookie is at least `cookie`, or 0 if there is none. */
export function seekEntry(directory: u32, cookie: u64): u32 {
  loadEntries(directory)
  let entry = getField(directory, CURSOR)
  if (entry == 0 || getField(entry, ENTRY_COOKIE) > cookie) entry = getField(directory, FIRST)
  while (entry != 0 && getField(entry, ENTRY_COOKIE) < cookie) entry = getField(entry, ENTRY_NEXT)
  setField(directory, CURSOR, entry)
  return entry
}

/**
 * Directory entries. One hash table indexes them by directory and name, and each directory keeps a linked list of its
 * entries in creation order. Functions take the file name from `nameBuffer`, which `setName` fills.
 */
import { findInImage, loadFromImage } from './image'
import { allocateBlock, allocateOrTrap, base, freeBlock, get, set } from './memory'
import { addLinks, DIRECTORY, IN_IMAGE, release, retain, sourceOf, typeOf } from './nodes'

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
export const PARENT: u32 = 8
export const NODE: u32 = 12
const PREVIOUS: u32 = 16
export const NEXT: u32 = 20
/** Offset of the entry's `fd_readdir` cookie, which does not change when other entries are removed. */
export const COOKIE: u32 = 24
export const FLAGS: u32 = 28
export const NAME_LENGTH: u32 = 32
export const NAME: u32 = 36

/** Flag for an entry that is left out of listings and of the task's output. */
export const HIDDEN: u32 = 1
/** Flag for an entry that came with the task, and cannot be removed or renamed. */
export const FIXED: u32 = 2
/** The cookie of a directory's first entry. Cookies 0 and 1 belong to `.` and `..`. */
const FIRST_COOKIE: u32 = 2

export let root: u32 = 0
/** Holds the file name that the next lookup or insertion uses. */
export let name: u32 = 0
export let nameLength: u32 = 0

let buckets: u32 = 0
let bucketCount: u32 = 0
let entryCount: u32 = 0

export function initDirectories(rootNode: u32): void {
  root = rootNode
  retain(root)
  addLinks(root, 1)
  name = allocateOrTrap(MAX_NAME_BYTES)
  bucketCount = 64
  buckets = allocateOrTrap(bucketCount * 4)
}

export function setName(address: u32, length: u32): void {
  if (length > MAX_NAME_BYTES) unreachable()
  memory.copy(base + name, address, length)
  nameLength = length
}

/** Hashes the name in `nameBuffer` with FNV-1a, seeded with the directory. */
function hashOfName(directory: u32): u32 {
  let hash = directory
  for (let at: u32 = 0; at < nameLength; at++) hash = (hash ^ load<u8>(base + name + at)) * 0x0100_0193
  return hash ^ (hash >> 16)
}

function bucketOf(hash: u32): u32 {
  return buckets + (hash & (bucketCount - 1)) * 4
}

/** Looks up the name in `nameBuffer` without reading the image. Returns the entry, or 0 if there is none. */
export function findLoaded(directory: u32): u32 {
  let entry = get(bucketOf(hashOfName(directory)), 0)
  for (; entry != 0; entry = get(entry, NEXT_IN_BUCKET)) {
    if (get(entry, PARENT) != directory || get(entry, NAME_LENGTH) != nameLength) continue
    if (memory.compare(base + entry + NAME, base + name, nameLength) == 0) break
  }
  return entry
}

/** Looks up the name in `nameBuffer` in a directory. Returns the entry, or 0 if there is none. */
export function find(directory: u32): u32 {
  const entry = findLoaded(directory)
  return entry == 0 && hasUnloadedEntries(directory) ? findInImage(directory) : entry
}

function hasUnloadedEntries(directory: u32): bool {
  return sourceOf(directory) == IN_IMAGE && get(directory, IS_LOADED) == 0
}

/** Adds an inode to a directory under the name in `nameBuffer`. Returns the entry, or 0 if memory is exhausted. */
export function addEntry(directory: u32, node: u32, flags: u32): u32 {
  const entry = allocateBlock(NAME + nameLength)
  if (entry == 0) return 0
  if (++entryCount > bucketCount) doubleBuckets()
  set(entry, HASH, hashOfName(directory))
  insertIntoBucket(entry)
  set(entry, PARENT, directory)
  set(entry, NODE, node)
  set(entry, FLAGS, flags)
  set(entry, NAME_LENGTH, nameLength)
  memory.copy(base + entry + NAME, base + name, nameLength)

  const last = get(directory, LAST)
  set(entry, PREVIOUS, last)
  set(entry, NEXT, 0)
  if (last == 0) set(directory, FIRST, entry)
  else set(last, NEXT, entry)
  set(directory, LAST, entry)
  const cookie = max(get(directory, LAST_COOKIE) + 1, FIRST_COOKIE)
  set(directory, LAST_COOKIE, cookie)
  set(entry, COOKIE, cookie)

  retain(node)
  addLinks(node, 1)
  if (typeOf(node) == DIRECTORY) set(node, OWN_ENTRY, entry)
  return entry
}

/** Adds an entry that the program cannot remove or rename. Traps if memory is exhausted. */
export function addFixedEntry(directory: u32, node: u32, flags: u32): u32 {
  const entry = node == 0 ? 0 : addEntry(directory, node, flags | FIXED)
  if (entry == 0) unreachable()
  return entry
}

function insertIntoBucket(entry: u32): void {
  const bucket = bucketOf(get(entry, HASH))
  set(entry, NEXT_IN_BUCKET, get(bucket, 0))
  set(bucket, 0, entry)
}

/** Doubles the hash table. If memory is exhausted, the old table stays in use. */
function doubleBuckets(): void {
  const old = buckets
  const oldBytes = bucketCount * 4
  const larger = allocateBlock(oldBytes * 2)
  if (larger == 0) return
  memory.fill(base + larger, 0, oldBytes * 2)
  buckets = larger
  bucketCount *= 2
  for (let at: u32 = 0; at < oldBytes; at += 4) {
    let entry = get(old, at)
    while (entry != 0) {
      const next = get(entry, NEXT_IN_BUCKET)
      insertIntoBucket(entry)
      entry = next
    }
  }
  freeBlock(old, oldBytes)
}

export function removeEntry(entry: u32): void {
  // NEXT_IN_BUCKET is at offset 0, so a bucket can stand in for the entry before its first.
  let before = bucketOf(get(entry, HASH))
  while (get(before, NEXT_IN_BUCKET) != entry) before = get(before, NEXT_IN_BUCKET)
  set(before, NEXT_IN_BUCKET, get(entry, NEXT_IN_BUCKET))
  entryCount--

  const directory = get(entry, PARENT)
  const previous = get(entry, PREVIOUS)
  const next = get(entry, NEXT)
  if (previous == 0) set(directory, FIRST, next)
  else set(previous, NEXT, next)
  if (next == 0) set(directory, LAST, previous)
  else set(next, PREVIOUS, previous)
  if (get(directory, CURSOR) == entry) set(directory, CURSOR, previous)

  const node = get(entry, NODE)
  if (typeOf(node) == DIRECTORY && get(node, OWN_ENTRY) == entry) set(node, OWN_ENTRY, 0)
  addLinks(node, -1)
  release(node)
  freeBlock(entry, NAME + get(entry, NAME_LENGTH))
}

/** Removes an entry that may have children, such as the hidden /tmp, so that a new file can take its name. */
export function displace(entry: u32): void {
  // Keep the inode, because its children still refer to it.
  retain(get(entry, NODE))
  removeEntry(entry)
}

export function isHiddenDirectory(entry: u32): bool {
  return entry != 0 && (get(entry, FLAGS) & HIDDEN) != 0 && typeOf(get(entry, NODE)) == DIRECTORY
}

export function reveal(entry: u32): void {
  set(entry, FLAGS, get(entry, FLAGS) & ~HIDDEN)
}

export function ownEntry(directory: u32): u32 {
  return get(directory, OWN_ENTRY)
}

/** Returns a directory's parent. The root and removed directories are their own parents. */
export function parentOf(directory: u32): u32 {
  return ownEntry(directory) == 0 ? directory : get(ownEntry(directory), PARENT)
}

/** Returns a directory's first entry, without loading any from the image. */
export function firstEntry(directory: u32): u32 {
  return get(directory, FIRST)
}

/** Returns a directory's first entry whose cookie is at least `cookie`, or 0 if there is none. */
export function seekEntry(directory: u32, cookie: u64): u32 {
  if (hasUnloadedEntries(directory)) {
    loadFromImage(directory)
    set(directory, IS_LOADED, 1)
  }
  let entry = get(directory, CURSOR)
  if (entry == 0 || get(entry, COOKIE) > cookie) entry = get(directory, FIRST)
  while (entry != 0 && get(entry, COOKIE) < cookie) entry = get(entry, NEXT)
  set(directory, CURSOR, entry)
  return entry
}

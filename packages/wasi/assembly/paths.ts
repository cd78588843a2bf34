/** The WASI calls on paths. */
import { duplicate, freeDescriptor, hasRight, open, RIGHT_TRUNCATE, RIGHT_WRITE } from './descriptors'
import {
  addEntry,
  displace,
  FIXED,
  FLAGS,
  firstEntry,
  isHiddenDirectory,
  ownEntry,
  PARENT,
  parentOf,
  removeEntry,
  reveal,
  root,
} from './directory'
import {
  EXIST,
  INVAL,
  ISDIR,
  LOOP,
  MFILE,
  NAMETOOLONG,
  NOENT,
  NOSPC,
  NOTCAPABLE,
  NOTDIR,
  NOTEMPTY,
  OK,
  PERM,
  ROFS,
} from './errno'
import { readNode, resizeNode, writeNode } from './io'
import { get } from './memory'
import {
  createNode,
  DIRECTORY,
  FILE,
  IN_MEMORY,
  markModified,
  release,
  retain,
  SYMLINK,
  setTimes,
  sourceOf,
  typeOf,
  writeStat,
} from './nodes'
import { found, foundEntry, foundIn, needsDirectory, resolve, resolveExisting, SLASH } from './resolve'

const FOLLOW_SYMLINK: i32 = 1
/** A nonstandard lookup flag that makes `path_open` duplicate its descriptor. `askee cc` implements `dup` with it. */
const DUPLICATE: i32 = 1 << 30

const O_CREATE: i32 = 1
const O_DIRECTORY: i32 = 2
const O_EXCLUSIVE: i32 = 4
const O_TRUNCATE: i32 = 8
const MAX_PATH_BYTES: u32 = 4096

function follows(lookup: i32): bool {
  return (lookup & FOLLOW_SYMLINK) != 0
}

/** Whether a new file may be created at the resolved path: nothing is there, or only a hidden directory. */
function isVacant(): bool {
  return found == 0 || (isHiddenDirectory(foundEntry) && !needsDirectory)
}

/** Links an inode at the resolved path, replacing any entry. On failure, the inode is freed if it has no references. */
function link(node: u32): i32 {
  if (node == 0) return NOSPC
  retain(node)
  let error = OK
  const isRemoved = foundIn != root && ownEntry(foundIn) == 0
  if (isRemoved || (needsDirectory && typeOf(node) != DIRECTORY)) error = NOENT
  else if (addEntry(foundIn, node, 0) == 0) error = NOSPC
  else {
    if (isHiddenDirectory(foundEntry)) displace(foundEntry)
    else if (foundEntry != 0) removeEntry(foundEntry)
    markModified(foundIn)
  }
  release(node)
  return error
}

export function path_open(
  from: i32,
  lookup: i32,
  path: u32,
  length: u32,
  how: i32,
  rights: u64,
  _inherited: u64,
  flags: i32,
  result: u32,
): i32 {
  if (lookup == DUPLICATE) return duplicate(from, result)
  const creates = (how & O_CREATE) != 0
  const isExclusive = creates && (how & O_EXCLUSIVE) != 0
  const truncates = (how & O_TRUNCATE) != 0
  let error = resolve(from, path, length, follows(lookup) && !isExclusive)
  if (error != OK) return error
  if (truncates && !hasRight(from, RIGHT_TRUNCATE)) return NOTCAPABLE
  const fd = freeDescriptor()
  if (fd < 0) return MFILE
  let node = found
  if (creates && isVacant()) {
    if ((how & O_DIRECTORY) != 0) return INVAL
    node = createNode(FILE, IN_MEMORY)
    error = link(node)
    if (error != OK) return error
  } else {
    if (node == 0) return NOENT
    if (isExclusive) return EXIST
    const type = typeOf(node)
    const writes = truncates || (rights & RIGHT_WRITE) != 0
    if (type == SYMLINK) return LOOP
    if (type == DIRECTORY && writes) return ISDIR
    if (type != DIRECTORY && (how & O_DIRECTORY) != 0) return NOTDIR
    if (type == FILE && writes && sourceOf(node) != IN_MEMORY) return ROFS
    if (type == FILE && truncates) resizeNode(node, 0)
  }
  store<i32>(result, fd)
  return open(fd, node, flags, rights)
}

export function path_filestat_get(from: i32, lookup: i32, path: u32, length: u32, result: u32): i32 {
  const error = resolveExisting(from, path, length, follows(lookup))
  if (error == OK) writeStat(found, result)
  return error
}

export function path_filestat_set_times(
  from: i32,
  lookup: i32,
  path: u32,
  length: u32,
  accessed: u64,
  modified: u64,
  flags: i32,
): i32 {
  const error = resolveExisting(from, path, length, follows(lookup))
  return error == OK ? setTimes(found, accessed, modified, flags) : error
}

/** Creates a directory. If a hidden one such as `tmp` has that name, it becomes visible and part of the output. */
export function path_create_directory(from: i32, path: u32, length: u32): i32 {
  const error = resolve(from, path, length, false)
  if (error != OK) return error
  if (found == 0) return link(createNode(DIRECTORY, IN_MEMORY))
  if (!isHiddenDirectory(foundEntry)) return EXIST
  reveal(foundEntry)
  return OK
}

export function path_remove_directory(from: i32, path: u32, length: u32): i32 {
  return remove(from, path, length, true)
}

export function path_unlink_file(from: i32, path: u32, length: u32): i32 {
  return remove(from, path, length, false)
}

function remove(from: i32, path: u32, length: u32, isDirectory: bool): i32 {
  let error = resolveExisting(from, path, length, false)
  if (error == OK) error = checkRemovable(isDirectory)
  if (error != OK) return error
  removeEntry(foundEntry)
  markModified(foundIn)
  return OK
}

/** Returns OK if the resolved file or directory can be removed, and otherwise the WASI error number. */
function checkRemovable(isDirectory: bool): i32 {
  if ((typeOf(found) == DIRECTORY) != isDirectory) return isDirectory ? NOTDIR : ISDIR
  if (foundEntry == 0) return INVAL
  if ((get(foundEntry, FLAGS) & FIXED) != 0) return ROFS
  return isDirectory && firstEntry(found) != 0 ? NOTEMPTY : OK
}

export function path_rename(from: i32, path: u32, length: u32, to: i32, newPath: u32, newLength: u32): i32 {
  let error = resolveExisting(from, path, length, false)
  if (error != OK) return error
  const entry = foundEntry
  const node = found
  error = resolve(to, newPath, newLength, false)
  if (error != OK) return error
  if (entry == 0) return INVAL
  if (found == node) return OK
  if ((get(entry, FLAGS) & FIXED) != 0) return ROFS
  for (let above = foundIn; above != parentOf(above); above = parentOf(above)) if (above == node) return INVAL
  if (!isVacant()) error = checkRemovable(typeOf(node) == DIRECTORY)
  if (error == OK) error = link(node)
  if (error != OK) return error
  markModified(get(entry, PARENT))
  removeEntry(entry)
  return OK
}

export function path_link(
  from: i32,
  lookup: i32,
  path: u32,
  length: u32,
  to: i32,
  newPath: u32,
  newLength: u32,
): i32 {
  let error = resolveExisting(from, path, length, follows(lookup))
  if (error != OK) return error
  const node = found
  if (typeOf(node) == DIRECTORY) return PERM
  error = resolve(to, newPath, newLength, false)
  if (error != OK) return error
  return isVacant() ? link(node) : EXIST
}

/** Creates a symbolic link. WASI allows only relative targets. */
export function path_symlink(target: u32, targetLength: u32, from: i32, path: u32, length: u32): i32 {
  if (targetLength == 0) return NOENT
  if (targetLength > MAX_PATH_BYTES) return NAMETOOLONG
  if (load<u8>(target) == SLASH) return PERM
  let error = resolve(from, path, length, false)
  if (error != OK) return error
  if (!isVacant()) return EXIST
  const node = createNode(SYMLINK, IN_MEMORY)
  if (node == 0) return NOSPC
  retain(node)
  error = writeNode(node, 0, target, targetLength)
  if (error == OK) error = link(node)
  release(node)
  return error
}

export function path_readlink(from: i32, path: u32, length: u32, buffer: u32, bufferLength: u32, result: u32): i32 {
  const error = resolveExisting(from, path, length, false)
  if (error != OK) return error
  if (typeOf(found) != SYMLINK) return INVAL
  store<u32>(result, readNode(found, 0, buffer, bufferLength))
  return OK
}

/** The WASI calls on paths. */
import {
  duplicateDescriptor, hasRight, lowestUnusedDescriptor, openDescriptor, RIGHT_TRUNCATE, RIGHT_WRITE,
} from './descriptors'
import {
  addEntry, displaceEntry, ENTRY_FLAGS, ENTRY_INODE, ENTRY_NEXT, ENTRY_PARENT, entryInParent, FLAG_HIDDEN, isEmptyDirectory,
  isHiddenDirectory, parentDirectory, rootDirectory, seekEntry, unhideEntry, unlinkEntry,
} from './directory'
import {
  EXIST, INVAL, ISDIR, LOOP, MFILE, NAMETOOLONG, NOENT, NOSPC, NOTCAPABLE, NOTDIR, NOTEMPTY, OK, PERM, ROFS,
} from './errno'
import { copyToMemory, readInode, resizeInode, writeInode } from './io'
import { getField } from './memory'
import {
  createInode, IN_MEMORY, inodeSize, inodeType, markModified, releaseInode, retainInode, setTimes, TYPE_DIRECTORY,
  TYPE_FILE, TYPE_SYMLINK, writeStat,
} from './nodes'
import {
  needsDirectory, resolvedEntry, resolvedInode, resolvedParent, resolvePath, resolvePathOrFail, SLASH,
} from './resolve'

const FOLLOW_SYMLINK: i32 = 1
/** A nonstandard lookup flag that makes `path_open` duplicate its descriptor. `askee cc` implements `dup` with it. */
const DUPLICATE: i32 = 1 << 30

export const O_CREATE: i32 = 1
export const O_DIRECTORY: i32 = 2
export const O_EXCLUSIVE: i32 = 4
export const O_TRUNCATE: i32 = 8
const MAX_PATH_BYTES: u32 = 4096

function follows(lookup: i32): bool {
  return (lookup & FOLLOW_SYMLINK) != 0
}

/** Whether a new file may be created at the resolved path: nothing is there, or only a hidden directory. */
function isVacant(): bool {
  return resolvedInode == 0 || (isHiddenDirectory(resolvedEntry) && !needsDirectory)
}

/** Links an inode at the resolved path, replacing any entry. On failure, the inode is freed if it has no references. */
function link(inode: u32): i32 {
  if (inode == 0) return NOSPC
  retainInode(inode)
  let error = OK
  const isRemoved = resolvedParent != rootDirectory && entryInParent(resolvedParent) == 0
  if (isRemoved || (needsDirectory && inodeType(inode) != TYPE_DIRECTORY)) error = NOENT
  else if (addEntry(resolvedParent, inode, 0) == 0) error = NOSPC
  else {
    if (isHiddenDirectory(resolvedEntry)) displaceEntry(resolvedEntry)
    else if (resolvedEntry != 0) unlinkEntry(resolvedEntry)
    markModified(resolvedParent)
  }
  releaseInode(inode)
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
  if (lookup == DUPLICATE) return duplicateDescriptor(from, result)
  const creates = (how & O_CREATE) != 0
  const isExclusive = creates && (how & O_EXCLUSIVE) != 0
  const truncates = (how & O_TRUNCATE) != 0
  let error = resolvePath(from, path, length, follows(lookup) && !isExclusive)
  if (error != OK) return error
  if (truncates && !hasRight(from, RIGHT_TRUNCATE)) return NOTCAPABLE
  const fd = lowestUnusedDescriptor()
  if (fd < 0) return MFILE
  let inode = resolvedInode
  if (creates && isVacant()) {
    if ((how & O_DIRECTORY) != 0) return INVAL
    inode = createInode(TYPE_FILE, IN_MEMORY)
    error = link(inode)
    if (error != OK) return error
  } else {
    if (inode == 0) return NOENT
    if (isExclusive) return EXIST
    const type = inodeType(inode)
    const writes = truncates || (rights & RIGHT_WRITE) != 0
    if (type == TYPE_SYMLINK) return LOOP
    if (type == TYPE_DIRECTORY && writes) return ISDIR
    if (type != TYPE_DIRECTORY && (how & O_DIRECTORY) != 0) return NOTDIR
    if (type == TYPE_FILE && truncates) resizeInode(inode, 0)
  }
  store<i32>(result, fd)
  return openDescriptor(fd, inode, flags, rights)
}

export function path_filestat_get(from: i32, lookup: i32, path: u32, length: u32, result: u32): i32 {
  const error = resolvePathOrFail(from, path, length, follows(lookup))
  if (error == OK) writeStat(resolvedInode, result)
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
  const error = resolvePathOrFail(from, path, length, follows(lookup))
  return error == OK ? setTimes(resolvedInode, accessed, modified, flags) : error
}

/** Creates a directory. If a hidden one such as `tmp` has that name, it becomes visible and part of the output. */
export function path_create_directory(from: i32, path: u32, length: u32): i32 {
  const error = resolvePath(from, path, length, false)
  if (error != OK) return error
  if (resolvedInode == 0) return link(createInode(TYPE_DIRECTORY, IN_MEMORY))
  if (!isHiddenDirectory(resolvedEntry) || resolvedParent != rootDirectory) return EXIST
  unhideEntry(resolvedEntry)
  return OK
}

export function path_remove_directory(from: i32, path: u32, length: u32): i32 {
  return remove(from, path, length, true)
}

export function path_unlink_file(from: i32, path: u32, length: u32): i32 {
  return remove(from, path, length, false)
}

function remove(from: i32, path: u32, length: u32, isDirectory: bool): i32 {
  let error = resolvePathOrFail(from, path, length, false)
  if (error == OK) error = checkRemovable(isDirectory)
  if (error != OK) return error
  unlinkEntry(resolvedEntry)
  markModified(resolvedParent)
  return OK
}

/** Returns OK if the resolved file or directory can be removed, and otherwise the WASI error number. */
function checkRemovable(isDirectory: bool): i32 {
  if ((inodeType(resolvedInode) == TYPE_DIRECTORY) != isDirectory) return isDirectory ? NOTDIR : ISDIR
  if (resolvedEntry == 0) return INVAL
  if ((getField(resolvedEntry, ENTRY_FLAGS) & FLAG_HIDDEN) != 0) return ROFS
  return isDirectory && !isEmptyDirectory(resolvedInode) ? NOTEMPTY : OK
}

export function path_rename(from: i32, path: u32, length: u32, to: i32, newPath: u32, newLength: u32): i32 {
  let error = resolvePathOrFail(from, path, length, false)
  if (error != OK) return error
  const entry = resolvedEntry
  const inode = resolvedInode
  error = resolvePath(to, newPath, newLength, false)
  if (error != OK) return error
  if (entry == 0) return INVAL
  if (resolvedInode == inode) return OK
  if ((getField(entry, ENTRY_FLAGS) & FLAG_HIDDEN) != 0) return ROFS
  for (let above = resolvedParent; above != parentDirectory(above); above = parentDirectory(above))
    if (above == inode) return INVAL
  if (!isVacant()) error = checkRemovable(inodeType(inode) == TYPE_DIRECTORY)
  if (error == OK) error = link(inode)
  if (error != OK) return error
  markModified(getField(entry, ENTRY_PARENT))
  unlinkEntry(entry)
  copySentFiles(inode)
  return OK
}

/** Copies the sent files at or below an inode to memory, so that the output has them under their new names. */
function copySentFiles(inode: u32): void {
  if (inodeType(inode) == TYPE_FILE) copyToMemory(inode, inodeSize(inode))
  if (inodeType(inode) != TYPE_DIRECTORY) return
  for (let entry = seekEntry(inode, 0); entry != 0; entry = getField(entry, ENTRY_NEXT))
    copySentFiles(getField(entry, ENTRY_INODE))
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
  let error = resolvePathOrFail(from, path, length, follows(lookup))
  if (error != OK) return error
  const inode = resolvedInode
  if (inodeType(inode) == TYPE_DIRECTORY) return PERM
  error = resolvePath(to, newPath, newLength, false)
  if (error != OK) return error
  return isVacant() ? link(inode) : EXIST
}

/** Creates a symbolic link. WASI allows only relative targets. */
export function path_symlink(target: u32, targetLength: u32, from: i32, path: u32, length: u32): i32 {
  if (targetLength == 0) return NOENT
  if (targetLength > MAX_PATH_BYTES) return NAMETOOLONG
  if (load<u8>(target) == SLASH) return PERM
  let error = resolvePath(from, path, length, false)
  if (error != OK) return error
  if (!isVacant()) return EXIST
  const inode = createInode(TYPE_SYMLINK, IN_MEMORY)
  if (inode == 0) return NOSPC
  retainInode(inode)
  error = writeInode(inode, 0, target, targetLength)
  if (error == OK) error = link(inode)
  releaseInode(inode)
  return error
}

export function path_readlink(from: i32, path: u32, length: u32, buffer: u32, bufferLength: u32, result: u32): i32 {
  const error = resolvePathOrFail(from, path, length, false)
  if (error != OK) return error
  if (inodeType(resolvedInode) != TYPE_SYMLINK) return INVAL
  store<u32>(result, readInode(resolvedInode, 0, buffer, bufferLength))
  return OK
}

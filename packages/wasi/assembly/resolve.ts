/** Resolves paths. The results are left in the exported variables, and the last path component in `nameBuffer`. */
import { contentAddress } from './content'
import { getInode } from './descriptors'
import { ENTRY_INODE, findEntry, MAX_NAME_BYTES, parentDirectory, rootDirectory, setName } from './directory'
import { BADF, INVAL, LOOP, NAMETOOLONG, NOENT, NOTCAPABLE, NOTDIR, OK } from './errno'
import { getField } from './memory'
import { inodeSize, inodeType, TYPE_DIRECTORY, TYPE_SYMLINK } from './nodes'

export const SLASH: u8 = 0x2f
export const DOT: u8 = 0x2e
/** Maximum number of symbolic links followed in one path, as on Linux. */
const MAX_SYMLINKS: u32 = 40

/** The inode of the resolved path, or 0 if its last component does not exist. */
export let resolvedInode: u32 = 0
/** The directory entry of the resolved path, or 0 if it does not exist or the path ends in `.` or `..`. */
export let resolvedEntry: u32 = 0
/** The directory in which the last component was looked up. */
export let resolvedParent: u32 = 0
/** Whether the path ends in a slash, and so can only name a directory. */
export let needsDirectory: bool = false

let boundary: u32 = 0
let symlinkCount: u32 = 0

/** Resolves a path relative to an open directory. As WASI requires, the path must not leave that directory. */
export function resolvePath(fd: i32, path: u32, length: u32, follow: bool): i32 {
  boundary = getInode(fd)
  if (boundary == 0) return BADF
  if (inodeType(boundary) != TYPE_DIRECTORY) return NOTDIR
  symlinkCount = 0
  needsDirectory = false
  return walk(boundary, path, length, follow)
}

/** Like `resolvePath`, but fails if the file does not exist. */
export function resolvePathOrFail(fd: i32, path: u32, length: u32, follow: bool): i32 {
  const error = resolvePath(fd, path, length, follow)
  return error == OK && resolvedInode == 0 ? NOENT : error
}

/** Returns the inode that a symbolic link points to, or 0 if the link is broken. */
export function resolveSymlink(directory: u32, link: u32): u32 {
  boundary = rootDirectory
  symlinkCount = 0
  return walk(directory, contentAddress(link, 0), <u32>inodeSize(link), true) == OK ? resolvedInode : 0
}

function walk(start: u32, path: u32, length: u32, follow: bool): i32 {
  if (length == 0) return NOENT
  if (load<u8>(path) == SLASH) return NOTCAPABLE
  resolvedInode = start
  const end = path + length
  let at = path
  while (at < end) {
    const component = at
    for (; at < end && load<u8>(at) != SLASH; at++) if (load<u8>(at) == 0) return INVAL
    const size = at - component
    const hasSlash = at < end
    while (at < end && load<u8>(at) == SLASH) at++

    if (resolvedInode == 0) return NOENT
    if (inodeType(resolvedInode) != TYPE_DIRECTORY) return NOTDIR
    if (size > MAX_NAME_BYTES) return NAMETOOLONG
    resolvedParent = resolvedInode
    resolvedEntry = 0
    if (size == 1 && load<u8>(component) == DOT) continue
    if (size == 2 && load<u8>(component) == DOT && load<u8>(component + 1) == DOT) {
      if (resolvedInode == boundary && resolvedInode != rootDirectory) return NOTCAPABLE
      resolvedInode = parentDirectory(resolvedInode)
      continue
    }
    setName(component, size)
    resolvedEntry = findEntry(resolvedParent)
    resolvedInode = resolvedEntry == 0 ? 0 : getField(resolvedEntry, ENTRY_INODE)
    if (resolvedInode != 0 && inodeType(resolvedInode) == TYPE_SYMLINK && (follow || hasSlash)) {
      if (++symlinkCount > MAX_SYMLINKS) return LOOP
      const error = walk(resolvedParent, contentAddress(resolvedInode, 0), <u32>inodeSize(resolvedInode), true)
      if (error != OK) return error
    }
  }
  needsDirectory = load<u8>(end - 1) == SLASH
  return needsDirectory && resolvedInode != 0 && inodeType(resolvedInode) != TYPE_DIRECTORY ? NOTDIR : OK
}

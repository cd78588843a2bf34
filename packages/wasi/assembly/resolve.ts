/** Resolves paths. The results are left in the exported variables, and the last path component in `nameBuffer`. */
import { addressOf } from './content'
import { nodeOf } from './descriptors'
import { find, MAX_NAME_BYTES, NODE, parentOf, root, setName } from './directory'
import { BADF, INVAL, LOOP, NAMETOOLONG, NOENT, NOTCAPABLE, NOTDIR, OK } from './errno'
import { get } from './memory'
import { DIRECTORY, SYMLINK, sizeOf, typeOf } from './nodes'

export const SLASH: u8 = 0x2f
export const DOT: u8 = 0x2e
/** Maximum number of symbolic links followed in one path, as on Linux. */
const MAX_SYMLINKS: u32 = 40

/** The inode of the resolved path, or 0 if its last component does not exist. */
export let found: u32 = 0
/** The directory entry of the resolved path, or 0 if it does not exist or the path ends in `.` or `..`. */
export let foundEntry: u32 = 0
/** The directory in which the last component was looked up. */
export let foundIn: u32 = 0
/** Whether the path ends in a slash, and so can only name a directory. */
export let needsDirectory: bool = false

let boundary: u32 = 0
let symlinkCount: u32 = 0

/** Resolves a path relative to an open directory. As WASI requires, the path must not leave that directory. */
export function resolve(fd: i32, path: u32, length: u32, follow: bool): i32 {
  boundary = nodeOf(fd)
  if (boundary == 0) return BADF
  if (typeOf(boundary) != DIRECTORY) return NOTDIR
  symlinkCount = 0
  needsDirectory = false
  return walk(boundary, path, length, follow)
}

/** Like `resolvePath`, but fails if the file does not exist. */
export function resolveExisting(fd: i32, path: u32, length: u32, follow: bool): i32 {
  const error = resolve(fd, path, length, follow)
  return error == OK && found == 0 ? NOENT : error
}

/** Returns the inode that a symbolic link points to, or 0 if the link is broken. */
export function targetOf(directory: u32, link: u32): u32 {
  boundary = root
  symlinkCount = 0
  return walk(directory, addressOf(link, 0), <u32>sizeOf(link), true) == OK ? found : 0
}

function walk(start: u32, path: u32, length: u32, follow: bool): i32 {
  if (length == 0) return NOENT
  if (load<u8>(path) == SLASH) return NOTCAPABLE
  found = start
  const end = path + length
  let at = path
  while (at < end) {
    const component = at
    for (; at < end && load<u8>(at) != SLASH; at++) if (load<u8>(at) == 0) return INVAL
    const size = at - component
    const hasSlash = at < end
    while (at < end && load<u8>(at) == SLASH) at++

    if (found == 0) return NOENT
    if (typeOf(found) != DIRECTORY) return NOTDIR
    if (size > MAX_NAME_BYTES) return NAMETOOLONG
    foundIn = found
    foundEntry = 0
    if (size == 1 && load<u8>(component) == DOT) continue
    if (size == 2 && load<u8>(component) == DOT && load<u8>(component + 1) == DOT) {
      if (found == boundary && found != root) return NOTCAPABLE
      found = parentOf(found)
      continue
    }
    setName(component, size)
    foundEntry = find(foundIn)
    found = foundEntry == 0 ? 0 : get(foundEntry, NODE)
    if (found != 0 && typeOf(found) == SYMLINK && (follow || hasSlash)) {
      if (++symlinkCount > MAX_SYMLINKS) return LOOP
      const error = walk(foundIn, addressOf(found, 0), <u32>sizeOf(found), true)
      if (error != OK) return error
    }
  }
  needsDirectory = load<u8>(end - 1) == SLASH
  return needsDirectory && found != 0 && typeOf(found) != DIRECTORY ? NOTDIR : OK
}

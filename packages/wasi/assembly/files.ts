/** The WASI calls on open files and directories. */
import { FILE_OPEN_FLAGS, FILE_POSITION, getInode, getOpenFile, hasRight, RIGHT_READ, RIGHT_WRITE } from './descriptors'
import {
  ENTRY_COOKIE, ENTRY_FLAGS, ENTRY_INODE, ENTRY_NAME, ENTRY_NAME_LENGTH, ENTRY_NEXT, FLAG_HIDDEN, parentDirectory,
  rootDirectory, seekEntry,
} from './directory'
import { BADF, INVAL, ISDIR, NAMETOOLONG, NOTDIR, OK, SPIPE } from './errno'
import { readInode, resizeInode, writeInode } from './io'
import { getField, getField64, heapBase, setField64 } from './memory'
import {
  inodeNumber, inodeSize, inodeSource, inodeType, setTimes, STDERR, TYPE_DIRECTORY, TYPE_FILE, TYPE_STREAM, writeStat,
} from './nodes'
import { writeStream } from './output'
import { reportRead } from './report'
import { DOT, SLASH } from './resolve'

/** The descriptor of the root, which is the only preopened directory. */
export const ROOT_DESCRIPTOR: i32 = 3
export const FLAG_APPEND: u32 = 1
const SEEK_SET: i32 = 0
const SEEK_CURRENT: i32 = 1
const SEEK_END: i32 = 2

/** Returns OK if the descriptor is seekable, and otherwise the WASI error number. */
function checkSeekable(fd: i32): i32 {
  const inode = getInode(fd)
  if (inode == 0) return BADF
  if (inodeType(inode) == TYPE_DIRECTORY) return ISDIR
  return inodeType(inode) == TYPE_STREAM ? SPIPE : OK
}

export function fd_read(fd: i32, vectors: u32, count: u32, result: u32): i32 {
  if (getOpenFile(fd) == 0) return BADF
  const position = getField64(getOpenFile(fd), FILE_POSITION)
  const error = fd_pread(fd, vectors, count, position, result)
  if (error == OK) setField64(getOpenFile(fd), FILE_POSITION, position + load<u32>(result))
  return error == SPIPE ? BADF : error
}

export function fd_pread(fd: i32, vectors: u32, count: u32, position: u64, result: u32): i32 {
  const error = checkSeekable(fd)
  if (error != OK) return error
  if (!hasRight(fd, RIGHT_READ)) return BADF
  reportRead(getInode(fd))
  let total: u32 = 0
  for (let vector = vectors; vector < vectors + count * 8; vector += 8) {
    const length = load<u32>(vector + 4)
    const bytes = readInode(getInode(fd), position + total, load<u32>(vector), length)
    total += bytes
    if (bytes < length) break
  }
  store<u32>(result, total)
  return OK
}

export function fd_write(fd: i32, vectors: u32, count: u32, result: u32): i32 {
  const inode = getInode(fd)
  if (inode == 0) return BADF
  if (inodeType(inode) == TYPE_STREAM) {
    if (!hasRight(fd, RIGHT_WRITE)) return BADF
    store<u32>(result, writeStream(inodeSource(inode) == STDERR, vectors, count))
    return OK
  }
  const file = getOpenFile(fd)
  const position =
    (getField(file, FILE_OPEN_FLAGS) & FLAG_APPEND) != 0 ? inodeSize(inode) : getField64(file, FILE_POSITION)
  const error = fd_pwrite(fd, vectors, count, position, result)
  if (error == OK) setField64(file, FILE_POSITION, position + load<u32>(result))
  return error
}

export function fd_pwrite(fd: i32, vectors: u32, count: u32, position: u64, result: u32): i32 {
  let error = checkSeekable(fd)
  if (error != OK) return error
  if (!hasRight(fd, RIGHT_WRITE)) return BADF
  let total: u32 = 0
  for (let vector = vectors; vector < vectors + count * 8 && error == OK; vector += 8) {
    const length = load<u32>(vector + 4)
    error = writeInode(getInode(fd), position + total, load<u32>(vector), length)
    if (error == OK) total += length
  }
  store<u32>(result, total)
  return total > 0 ? OK : error
}

export function fd_seek(fd: i32, distance: i64, whence: i32, result: u32): i32 {
  const error = checkSeekable(fd)
  if (error != OK) return error
  let position = distance
  if (whence == SEEK_CURRENT) position += getField64(getOpenFile(fd), FILE_POSITION)
  else if (whence == SEEK_END) {
    reportRead(getInode(fd))
    position += inodeSize(getInode(fd))
  } else if (whence != SEEK_SET) return INVAL
  if (position < 0) return INVAL
  setField64(getOpenFile(fd), FILE_POSITION, position)
  store<u64>(result, position)
  return OK
}

export function fd_tell(fd: i32, result: u32): i32 {
  return fd_seek(fd, 0, SEEK_CURRENT, result)
}

export function fd_filestat_set_size(fd: i32, size: u64): i32 {
  const inode = getInode(fd)
  if (inode == 0) return BADF
  return inodeType(inode) == TYPE_FILE && hasRight(fd, RIGHT_WRITE) ? resizeInode(inode, size) : INVAL
}

export function fd_allocate(fd: i32, offset: u64, length: u64): i32 {
  const error = checkSeekable(fd)
  if (error != OK) return error
  return offset + length > inodeSize(getInode(fd)) ? fd_filestat_set_size(fd, offset + length) : OK
}

export function fd_filestat_get(fd: i32, result: u32): i32 {
  if (getInode(fd) == 0) return BADF
  writeStat(getInode(fd), result)
  return OK
}

export function fd_filestat_set_times(fd: i32, accessed: u64, modified: u64, flags: i32): i32 {
  return getInode(fd) == 0 ? BADF : setTimes(getInode(fd), accessed, modified, flags)
}

export function fd_prestat_get(fd: i32, result: u32): i32 {
  if (fd != ROOT_DESCRIPTOR || getInode(fd) != rootDirectory) return BADF
  store<u32>(result, 0)
  store<u32>(result + 4, 1)
  return OK
}

export function fd_prestat_dir_name(fd: i32, path: u32, length: u32): i32 {
  if (fd != ROOT_DESCRIPTOR) return BADF
  if (length < 1) return NAMETOOLONG
  store<u8>(path, SLASH)
  return OK
}

const DIRENT_BYTES: u32 = 24

/** Lists `.`, `..` and a directory's entries, starting at `cookie`. The last record is truncated to fit the buffer. */
export function fd_readdir(fd: i32, buffer: u32, length: u32, cookie: u64, result: u32): i32 {
  const directory = getInode(fd)
  if (directory == 0) return BADF
  if (inodeType(directory) != TYPE_DIRECTORY) return NOTDIR
  const end = buffer + length
  let at = buffer
  if (cookie == 0) at = writeDirent(at, end, directory, 0, 0)
  if (cookie <= 1) at = writeDirent(at, end, parentDirectory(directory), 1, 0)
  for (let entry = seekEntry(directory, cookie); entry != 0 && at < end; entry = getField(entry, ENTRY_NEXT)) {
    if ((getField(entry, ENTRY_FLAGS) & FLAG_HIDDEN) == 0)
      at = writeDirent(at, end, getField(entry, ENTRY_INODE), getField(entry, ENTRY_COOKIE), entry)
  }
  store<u32>(result, at - buffer)
  return OK
}

/** Writes one WASI `dirent`, truncated at `end`, and returns the address after it. `entry` is 0 for `.` and `..`. */
function writeDirent(start: u32, end: u32, inode: u32, cookie: u32, entry: u32): u32 {
  const nameLength = entry == 0 ? cookie + 1 : getField(entry, ENTRY_NAME_LENGTH)
  const bytes = min(DIRENT_BYTES + nameLength, end - start)
  for (let index: u32 = 0; index < bytes; index++) {
    let word: u64 = DOT
    if (index < 8) word = <u64>cookie + 1
    else if (index < 16) word = inodeNumber(inode)
    else if (index < DIRENT_BYTES) word = ((<u64>inodeType(inode)) << 32) | nameLength
    else if (entry != 0) word = load<u8>(heapBase + entry + ENTRY_NAME + index - DIRENT_BYTES)
    store<u8>(start + index, index < DIRENT_BYTES ? word >> ((index % 8) * 8) : word)
  }
  return start + bytes
}

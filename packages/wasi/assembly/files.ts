/** The WASI calls on open files and directories. */
import { fileOf, hasRight, nodeOf, OPEN_FLAGS, POSITION, RIGHT_READ, RIGHT_WRITE } from './descriptors'
import { COOKIE, FLAGS, HIDDEN, NAME, NAME_LENGTH, NEXT, NODE, parentOf, root, seekEntry } from './directory'
import { BADF, INVAL, ISDIR, NAMETOOLONG, NOTDIR, OK, SPIPE } from './errno'
import { readNode, resizeNode, writeNode } from './io'
import { base, get, get64, set64 } from './memory'
import {
  DIRECTORY,
  FILE,
  numberOf,
  STDERR,
  STREAM,
  setTimes,
  sizeOf,
  sourceOf,
  typeOf,
  writeStat,
} from './nodes'
import { writeStream } from './output'
import { DOT, SLASH } from './resolve'

/** The descriptor of the root, which is the only preopened directory. */
export const ROOT_DESCRIPTOR: i32 = 3
const FLAG_APPEND: u32 = 1
const SEEK_SET: i32 = 0
const SEEK_CURRENT: i32 = 1
const SEEK_END: i32 = 2

/** Returns OK if the descriptor is seekable, and otherwise the WASI error number. */
function checkSeekable(fd: i32): i32 {
  const node = nodeOf(fd)
  if (node == 0) return BADF
  if (typeOf(node) == DIRECTORY) return ISDIR
  return typeOf(node) == STREAM ? SPIPE : OK
}

export function fd_read(fd: i32, vectors: u32, count: u32, result: u32): i32 {
  if (fileOf(fd) == 0) return BADF
  const position = get64(fileOf(fd), POSITION)
  const error = fd_pread(fd, vectors, count, position, result)
  if (error == OK) set64(fileOf(fd), POSITION, position + load<u32>(result))
  return error == SPIPE ? BADF : error
}

export function fd_pread(fd: i32, vectors: u32, count: u32, position: u64, result: u32): i32 {
  const error = checkSeekable(fd)
  if (error != OK) return error
  if (!hasRight(fd, RIGHT_READ)) return BADF
  let total: u32 = 0
  for (let vector = vectors; vector < vectors + count * 8; vector += 8) {
    const length = load<u32>(vector + 4)
    const bytes = readNode(nodeOf(fd), position + total, load<u32>(vector), length)
    total += bytes
    if (bytes < length) break
  }
  store<u32>(result, total)
  return OK
}

export function fd_write(fd: i32, vectors: u32, count: u32, result: u32): i32 {
  const node = nodeOf(fd)
  if (node == 0) return BADF
  if (typeOf(node) == STREAM) {
    if (!hasRight(fd, RIGHT_WRITE)) return BADF
    store<u32>(result, writeStream(sourceOf(node) == STDERR, vectors, count))
    return OK
  }
  const file = fileOf(fd)
  const position = (get(file, OPEN_FLAGS) & FLAG_APPEND) != 0 ? sizeOf(node) : get64(file, POSITION)
  const error = fd_pwrite(fd, vectors, count, position, result)
  if (error == OK) set64(file, POSITION, position + load<u32>(result))
  return error
}

export function fd_pwrite(fd: i32, vectors: u32, count: u32, position: u64, result: u32): i32 {
  let error = checkSeekable(fd)
  if (error != OK) return error
  if (!hasRight(fd, RIGHT_WRITE)) return BADF
  let total: u32 = 0
  for (let vector = vectors; vector < vectors + count * 8 && error == OK; vector += 8) {
    const length = load<u32>(vector + 4)
    error = writeNode(nodeOf(fd), position + total, load<u32>(vector), length)
    if (error == OK) total += length
  }
  store<u32>(result, total)
  return total > 0 ? OK : error
}

export function fd_seek(fd: i32, distance: i64, whence: i32, result: u32): i32 {
  const error = checkSeekable(fd)
  if (error != OK) return error
  let position = distance
  if (whence == SEEK_CURRENT) position += get64(fileOf(fd), POSITION)
  else if (whence == SEEK_END) position += sizeOf(nodeOf(fd))
  else if (whence != SEEK_SET) return INVAL
  if (position < 0) return INVAL
  set64(fileOf(fd), POSITION, position)
  store<u64>(result, position)
  return OK
}

export function fd_tell(fd: i32, result: u32): i32 {
  return fd_seek(fd, 0, SEEK_CURRENT, result)
}

export function fd_filestat_set_size(fd: i32, size: u64): i32 {
  const node = nodeOf(fd)
  if (node == 0) return BADF
  return typeOf(node) == FILE && hasRight(fd, RIGHT_WRITE) ? resizeNode(node, size) : INVAL
}

export function fd_allocate(fd: i32, offset: u64, length: u64): i32 {
  const error = checkSeekable(fd)
  if (error != OK) return error
  return offset + length > sizeOf(nodeOf(fd)) ? fd_filestat_set_size(fd, offset + length) : OK
}

export function fd_filestat_get(fd: i32, result: u32): i32 {
  if (nodeOf(fd) == 0) return BADF
  writeStat(nodeOf(fd), result)
  return OK
}

export function fd_filestat_set_times(fd: i32, accessed: u64, modified: u64, flags: i32): i32 {
  return nodeOf(fd) == 0 ? BADF : setTimes(nodeOf(fd), accessed, modified, flags)
}

export function fd_prestat_get(fd: i32, result: u32): i32 {
  if (fd != ROOT_DESCRIPTOR || nodeOf(fd) != root) return BADF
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
  const directory = nodeOf(fd)
  if (directory == 0) return BADF
  if (typeOf(directory) != DIRECTORY) return NOTDIR
  const end = buffer + length
  let at = buffer
  if (cookie == 0) at = writeDirent(at, end, directory, 0, 0)
  if (cookie <= 1) at = writeDirent(at, end, parentOf(directory), 1, 0)
  for (let entry = seekEntry(directory, cookie); entry != 0 && at < end; entry = get(entry, NEXT)) {
    if ((get(entry, FLAGS) & HIDDEN) == 0) at = writeDirent(at, end, get(entry, NODE), get(entry, COOKIE), entry)
  }
  store<u32>(result, at - buffer)
  return OK
}

/** Writes one WASI `dirent`, truncated at `end`, and returns the address after it. `entry` is 0 for `.` and `..`. */
function writeDirent(start: u32, end: u32, node: u32, cookie: u32, entry: u32): u32 {
  const nameLength = entry == 0 ? cookie + 1 : get(entry, NAME_LENGTH)
  const bytes = min(DIRENT_BYTES + nameLength, end - start)
  for (let index: u32 = 0; index < bytes; index++) {
    let word: u64 = DOT
    if (index < 8) word = <u64>cookie + 1
    else if (index < 16) word = numberOf(node)
    else if (index < DIRENT_BYTES) word = ((<u64>typeOf(node)) << 32) | nameLength
    else if (entry != 0) word = load<u8>(base + entry + NAME + index - DIRENT_BYTES)
    store<u8>(start + index, index < DIRENT_BYTES ? word >> ((index % 8) * 8) : word)
  }
  return start + bytes
}

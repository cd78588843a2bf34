/** The descriptor table and the open files that it points to. */
import { BADF, MFILE, NOSPC, NOTCAPABLE, NOTSOCK, OK } from './errno'
import { allocateBlock, allocateOrTrap, freeBlock, get, get64, set, set64 } from './memory'
import { DIRECTORY, release, retain, STREAM, typeOf } from './nodes'

/** Maximum number of open descriptors, the same as the default limit on Linux. */
const MAX_DESCRIPTORS: u32 = 1024

/** Field offsets in the record of an open file. */
const NODE: u32 = 0
export const OPEN_FLAGS: u32 = 4
export const POSITION: u32 = 8
const RIGHTS: u32 = 16
const INHERITED_RIGHTS: u32 = 24
const REFERENCES: u32 = 32
const OPEN_FILE_BYTES: u32 = 40

/** The WASI rights that the adapter enforces. All other rights are only reported. */
export const RIGHT_READ: u64 = 1 << 1
export const RIGHT_WRITE: u64 = 1 << 6
export const RIGHT_TRUNCATE: u64 = 1 << 19

export const ALL_RIGHTS: u64 = (1 << 30) - 1
/** The rights `fd_seek` and `fd_tell`. Libraries treat a descriptor without them as a stream. */
const RIGHTS_TO_SEEK: u64 = (1 << 2) | (1 << 5)
/** The rights `fd_allocate` and `fd_filestat_set_size`. */
const RIGHTS_TO_RESIZE: u64 = (1 << 8) | (1 << 22)
const DIRECTORY_RIGHTS: u64 = ALL_RIGHTS & ~(RIGHT_READ | RIGHT_WRITE | RIGHTS_TO_SEEK | RIGHTS_TO_RESIZE)

let table: u32 = 0

export function initDescriptors(): void {
  table = allocateOrTrap(MAX_DESCRIPTORS * 4)
}

/** Returns a descriptor's open file, or 0 if the descriptor is not open. */
export function fileOf(fd: i32): u32 {
  return <u32>fd < MAX_DESCRIPTORS ? get(table, fd * 4) : 0
}

/** Returns a descriptor's inode, or 0 if the descriptor is not open. */
export function nodeOf(fd: i32): u32 {
  return fileOf(fd) == 0 ? 0 : get(fileOf(fd), NODE)
}

export function hasRight(fd: i32, right: u64): bool {
  return fileOf(fd) != 0 && (get64(fileOf(fd), RIGHTS) & right) != 0
}

/** Returns the lowest unused descriptor, or -1 if all are in use. */
export function freeDescriptor(): i32 {
  for (let fd = 0; fd < <i32>MAX_DESCRIPTORS; fd++) if (fileOf(fd) == 0) return fd
  return -1
}

/** Opens an inode as the unused descriptor `fd`. */
export function open(fd: i32, node: u32, flags: u32, rights: u64): i32 {
  const file = node == 0 ? 0 : allocateBlock(OPEN_FILE_BYTES)
  if (file == 0) return NOSPC
  const type = typeOf(node)
  retain(node)
  set(file, NODE, node)
  set(file, OPEN_FLAGS, flags)
  set64(file, POSITION, 0)
  set64(file, RIGHTS, type == DIRECTORY ? DIRECTORY_RIGHTS : type == STREAM ? rights & ~RIGHTS_TO_SEEK : rights)
  set64(file, INHERITED_RIGHTS, ALL_RIGHTS)
  set(file, REFERENCES, 1)
  set(table, fd * 4, file)
  return OK
}

/** POSIX `dup`. Stores the new descriptor at `result`. */
export function duplicate(fd: i32, result: u32): i32 {
  const file = fileOf(fd)
  if (file == 0) return BADF
  const copy = freeDescriptor()
  if (copy < 0) return MFILE
  set(file, REFERENCES, get(file, REFERENCES) + 1)
  set(table, copy * 4, file)
  store<i32>(result, copy)
  return OK
}

export function fd_close(fd: i32): i32 {
  const file = fileOf(fd)
  if (file == 0) return BADF
  set(table, fd * 4, 0)
  set(file, REFERENCES, get(file, REFERENCES) - 1)
  if (get(file, REFERENCES) == 0) {
    release(get(file, NODE))
    freeBlock(file, OPEN_FILE_BYTES)
  }
  return OK
}

export function fd_renumber(from: i32, to: i32): i32 {
  if (fileOf(from) == 0 || fileOf(to) == 0) return BADF
  if (from == to) return OK
  fd_close(to)
  set(table, to * 4, fileOf(from))
  set(table, from * 4, 0)
  return OK
}

export function fd_fdstat_get(fd: i32, result: u32): i32 {
  const file = fileOf(fd)
  if (file == 0) return BADF
  store<u64>(result, typeOf(nodeOf(fd)) | (get(file, OPEN_FLAGS) << 16))
  store<u64>(result + 8, get64(file, RIGHTS))
  store<u64>(result + 16, get64(file, INHERITED_RIGHTS))
  return OK
}

export function fd_fdstat_set_flags(fd: i32, flags: i32): i32 {
  if (fileOf(fd) == 0) return BADF
  set(fileOf(fd), OPEN_FLAGS, flags)
  return OK
}

export function fd_fdstat_set_rights(fd: i32, rights: u64, inherited: u64): i32 {
  const file = fileOf(fd)
  if (file == 0) return BADF
  if (((rights & ~get64(file, RIGHTS)) | (inherited & ~get64(file, INHERITED_RIGHTS))) != 0) return NOTCAPABLE
  set64(file, RIGHTS, rights)
  set64(file, INHERITED_RIGHTS, inherited)
  return OK
}

export function fd_sync(fd: i32): i32 {
  return fileOf(fd) == 0 ? BADF : OK
}

export function fd_datasync(fd: i32): i32 {
  return fd_sync(fd)
}

export function fd_advise(fd: i32, _offset: u64, _length: u64, _advice: i32): i32 {
  return fd_sync(fd)
}

/** Fails like all socket calls, because tasks have no network and so no descriptor is a socket. */
export function sock_shutdown(fd: i32, _how: i32): i32 {
  return fileOf(fd) == 0 ? BADF : NOTSOCK
}

export function sock_accept(fd: i32, _flags: i32, _result: u32): i32 {
  return sock_shutdown(fd, 0)
}

export function sock_recv(fd: i32, _vectors: u32, _count: u32, _flags: i32, _result: u32, _resultFlags: u32): i32 {
  return sock_shutdown(fd, 0)
}

export function sock_send(fd: i32, _vectors: u32, _count: u32, _flags: i32, _result: u32): i32 {
  return sock_shutdown(fd, 0)
}

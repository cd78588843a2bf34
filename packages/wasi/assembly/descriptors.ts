/** The descriptor table and the open files that it points to. */
import { BADF, MFILE, NOSPC, NOTCAPABLE, NOTSOCK, OK } from './errno'
import { allocateBlock, allocateOrTrap, freeBlock, getField, getField64, setField, setField64 } from './memory'
import { inodeType, releaseInode, retainInode, TYPE_DIRECTORY, TYPE_STREAM } from './nodes'

/** Maximum number of open descriptors, the same as the default limit on Linux. */
const MAX_DESCRIPTORS: u32 = 1024

/** Field offsets in the record of an open file. */
const FILE_INODE: u32 = 0
export const FILE_OPEN_FLAGS: u32 = 4
export const FILE_POSITION: u32 = 8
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
export function getOpenFile(fd: i32): u32 {
  return <u32>fd < MAX_DESCRIPTORS ? getField(table, fd * 4) : 0
}

/** Returns a descriptor's inode, or 0 if the descriptor is not open. */
export function getInode(fd: i32): u32 {
  return getOpenFile(fd) == 0 ? 0 : getField(getOpenFile(fd), FILE_INODE)
}

export function hasRight(fd: i32, right: u64): bool {
  return getOpenFile(fd) != 0 && (getField64(getOpenFile(fd), RIGHTS) & right) != 0
}

/** Returns the lowest unused descriptor, or -1 if all are in use. */
export function lowestUnusedDescriptor(): i32 {
  for (let fd = 0; fd < <i32>MAX_DESCRIPTORS; fd++) if (getOpenFile(fd) == 0) return fd
  return -1
}

/** Opens an inode as the unused descriptor `fd`. */
export function openDescriptor(fd: i32, inode: u32, flags: u32, rights: u64): i32 {
  const file = inode == 0 ? 0 : allocateBlock(OPEN_FILE_BYTES)
  if (file == 0) return NOSPC
  const type = inodeType(inode)
  retainInode(inode)
  setField(file, FILE_INODE, inode)
  setField(file, FILE_OPEN_FLAGS, flags)
  setField64(file, FILE_POSITION, 0)
  setField64(file, RIGHTS,
    type == TYPE_DIRECTORY ? DIRECTORY_RIGHTS : type == TYPE_STREAM ? rights & ~RIGHTS_TO_SEEK : rights)
  setField64(file, INHERITED_RIGHTS, ALL_RIGHTS)
  setField(file, REFERENCES, 1)
  setField(table, fd * 4, file)
  return OK
}

/** POSIX `dup`. Stores the new descriptor at `result`. */
export function duplicateDescriptor(fd: i32, result: u32): i32 {
  const file = getOpenFile(fd)
  if (file == 0) return BADF
  const copy = lowestUnusedDescriptor()
  if (copy < 0) return MFILE
  setField(file, REFERENCES, getField(file, REFERENCES) + 1)
  setField(table, copy * 4, file)
  store<i32>(result, copy)
  return OK
}

export function fd_close(fd: i32): i32 {
  const file = getOpenFile(fd)
  if (file == 0) return BADF
  setField(table, fd * 4, 0)
  setField(file, REFERENCES, getField(file, REFERENCES) - 1)
  if (getField(file, REFERENCES) == 0) {
    releaseInode(getField(file, FILE_INODE))
    freeBlock(file, OPEN_FILE_BYTES)
  }
  return OK
}

export function fd_renumber(from: i32, to: i32): i32 {
  if (getOpenFile(from) == 0 || getOpenFile(to) == 0) return BADF
  if (from == to) return OK
  fd_close(to)
  setField(table, to * 4, getOpenFile(from))
  setField(table, from * 4, 0)
  return OK
}

export function fd_fdstat_get(fd: i32, result: u32): i32 {
  const file = getOpenFile(fd)
  if (file == 0) return BADF
  store<u64>(result, inodeType(getInode(fd)) | (getField(file, FILE_OPEN_FLAGS) << 16))
  store<u64>(result + 8, getField64(file, RIGHTS))
  store<u64>(result + 16, getField64(file, INHERITED_RIGHTS))
  return OK
}

export function fd_fdstat_set_flags(fd: i32, flags: i32): i32 {
  if (getOpenFile(fd) == 0) return BADF
  setField(getOpenFile(fd), FILE_OPEN_FLAGS, flags)
  return OK
}

export function fd_fdstat_set_rights(fd: i32, rights: u64, inherited: u64): i32 {
  const file = getOpenFile(fd)
  if (file == 0) return BADF
  if (((rights & ~getField64(file, RIGHTS)) | (inherited & ~getField64(file, INHERITED_RIGHTS))) != 0) return NOTCAPABLE
  setField64(file, RIGHTS, rights)
  setField64(file, INHERITED_RIGHTS, inherited)
  return OK
}

export function fd_sync(fd: i32): i32 {
  return getOpenFile(fd) == 0 ? BADF : OK
}

export function fd_datasync(fd: i32): i32 {
  return fd_sync(fd)
}

export function fd_advise(fd: i32, _offset: u64, _length: u64, _advice: i32): i32 {
  return fd_sync(fd)
}

/** Fails like all socket calls, because tasks have no network and so no descriptor is a socket. */
export function sock_shutdown(fd: i32, _how: i32): i32 {
  return getOpenFile(fd) == 0 ? BADF : NOTSOCK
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

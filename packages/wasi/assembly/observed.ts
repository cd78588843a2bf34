/** The entry point of the adapter. It wraps the functions whose calls an observed program reports. */
import { environ_sizes_get as measureEnvironment, hasVariable, run_described } from './adapter'
import { clock_time_get as readClock } from './clock'
import { getInode, RIGHT_READ } from './descriptors'
import { BADF, NOENT, OK } from './errno'
import { FLAG_APPEND, fd_readdir as readDirectory } from './files'
import { IN_MEMORY, inodeNumber, inodeSource, lastInodeNumber } from './nodes'
import {
  O_CREATE, O_DIRECTORY, O_EXCLUSIVE, O_TRUNCATE, path_create_directory as createDirectory, path_filestat_get as statPath,
  path_filestat_set_times as setPathTimes, path_link as linkPath, path_open as openPath, path_readlink as readLink,
  path_remove_directory as removeDirectory, path_rename as renamePath, path_unlink_file as unlinkFile,
} from './paths'
import {
  enableReport, findings, reportCreated, reportDate, reportListed, reportMade, reportMissed, reportRemoved, reportTouched,
  reportVariable,
} from './report'
import { resolvedParent, resolvePathOrFail, SLASH } from './resolve'

export * from './adapter'

const REALTIME_CLOCK: i32 = 0
/** A nonstandard lookup flag, with which `path_open` reports a missing variable, or a removed one if `how` is 1. `askee cc` uses it. */
const REPORT_VARIABLE: i32 = 1 << 29
/**
 * With these in its second argument, `environ_sizes_get` announces that the program reads or changes the variable that the first
 * names. The other bits may have the name's length. packages/wasm/src/module/variable-hooks.ts inserts the calls.
 */
const READS_VARIABLE: u32 = 0xe000_0000
const CHANGES_VARIABLE: u32 = 0xf000_0000

/** Whether the last lookup was an `lstat` that missed a new path. Go makes one before each rename, only to refuse a folder. */
let hasProbed: bool = false

/** Like `run_described`, and the output also has the report. */
export function run_observed(): void {
  enableReport()
  run_described()
}

export function clock_time_get(clock: i32, precision: u64, result: u32): i32 {
  if (clock == REALTIME_CLOCK) reportDate()
  return readClock(clock, precision, result)
}

export function environ_sizes_get(name: u32, action: u32): i32 {
  if (action < READS_VARIABLE) return measureEnvironment(name, action)
  let length = action & ~CHANGES_VARIABLE
  if (length == 0) while (name != 0 && load<u8>(name + length) != 0 && load<u8>(name + length) != 0x3d /* = */) length++
  if (length > 0 && !hasVariable(name, length)) reportVariable(name, length, action >= CHANGES_VARIABLE)
  return OK
}

export function fd_readdir(fd: i32, buffer: u32, length: u32, cookie: u64, result: u32): i32 {
  const error = readDirectory(fd, buffer, length, cookie, result)
  if (error == OK && cookie == 0) reportListed(getInode(fd), 0, 0)
  return error
}

export function path_create_directory(from: i32, path: u32, length: u32): i32 {
  const error = createDirectory(from, path, length)
  if (error == OK) {
    reportMade(getInode(from), path, length, false)
    reportCreated(getInode(from), path, length, resolvedParent)
  }
  // Rust creates the folders above a path only after such a failure.
  return observeFolder(error, from, path, length, false)
}

export function path_filestat_get(from: i32, lookup: i32, path: u32, length: u32, result: u32): i32 {
  const before = findings
  const error = observeLookup(statPath(from, lookup, path, length, result), from, path, length)
  hasProbed = lookup == 0 && findings > before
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
  return observeLookup(setPathTimes(from, lookup, path, length, accessed, modified, flags), from, path, length)
}

export function path_readlink(from: i32, path: u32, length: u32, buffer: u32, bufferLength: u32, result: u32): i32 {
  return observeLookup(readLink(from, path, length, buffer, bufferLength, result), from, path, length)
}

export function path_unlink_file(from: i32, path: u32, length: u32): i32 {
  const error = unlinkFile(from, path, length)
  if (error == OK || error == NOENT) reportRemoved(getInode(from), path, length)
  return error
}

export function path_remove_directory(from: i32, path: u32, length: u32): i32 {
  const error = removeDirectory(from, path, length)
  if (error == OK) reportRemoved(getInode(from), path, length)
  return error
}

export function path_link(from: i32, lookup: i32, path: u32, length: u32, to: i32, newPath: u32, newLength: u32): i32 {
  const error = linkPath(from, lookup, path, length, to, newPath, newLength)
  if (error == NOENT) observeLookup(resolvePathOrFail(from, path, length, false), from, path, length)
  return observeFolder(error, to, newPath, newLength)
}

export function path_rename(from: i32, path: u32, length: u32, to: i32, newPath: u32, newLength: u32): i32 {
  const isNew = resolvePathOrFail(to, newPath, newLength, false) == NOENT
  const error = renamePath(from, path, length, to, newPath, newLength)
  if (error == OK) {
    reportRemoved(getInode(from), path, length)
    if (hasProbed) reportMade(getInode(to), newPath, newLength, true)
    if (isNew) reportCreated(getInode(to), newPath, newLength, resolvedParent)
  }
  if (error == NOENT) observeLookup(resolvePathOrFail(from, path, length, false), from, path, length)
  return observeFolder(error, to, newPath, newLength)
}

export function path_open(
  from: i32,
  lookup: i32,
  path: u32,
  length: u32,
  how: i32,
  rights: u64,
  inherited: u64,
  flags: i32,
  result: u32,
): i32 {
  if (lookup == REPORT_VARIABLE) {
    reportVariable(path, length, how == 1)
    return BADF
  }
  hasProbed = false
  const before = lastInodeNumber
  const error = openPath(from, lookup, path, length, how, rights, inherited, flags, result)
  // The listing still counts if the program then creates the folder.
  if (error == NOENT && (how & O_DIRECTORY) != 0) reportListed(getInode(from), path, length)
  if ((how & O_CREATE) == 0) return observeLookup(error, from, path, length)
  if (error != OK) return observeFolder(error, from, path, length)
  const inode = getInode(load<i32>(result))
  // A shared file gets its inode when it is first looked up.
  if (inodeNumber(inode) <= before || inodeSource(inode) != IN_MEMORY) return OK
  reportCreated(getInode(from), path, length, resolvedParent)
  if ((how & (O_TRUNCATE | O_EXCLUSIVE)) == O_TRUNCATE) return OK
  const isOnlyWritten = (rights & RIGHT_READ) == 0 && (flags & FLAG_APPEND) == 0 && (how & O_EXCLUSIVE) == 0
  if (isOnlyWritten) reportTouched(getInode(from), path, length, inode)
  else reportMissed(getInode(from), path, length)
  return OK
}

function observeLookup(error: i32, from: i32, path: u32, length: u32): i32 {
  if (error == NOENT) reportMissed(getInode(from), path, length)
  return error
}

/** Reports the folder in which a path could not be created, if that is missing. */
function observeFolder(error: i32, from: i32, path: u32, length: u32, isFinal: bool = true): i32 {
  if (error != NOENT) return error
  let end = length
  while (end > 0 && load<u8>(path + --end) != SLASH);
  if (end > 0 && resolvePathOrFail(from, path, end, true) == NOENT) reportMissed(getInode(from), path, end, isFinal)
  return error
}

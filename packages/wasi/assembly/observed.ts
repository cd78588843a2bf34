/** The entry point of the adapter. It wraps the functions whose calls an observed program reports. */
import { run_described } from './adapter'
import { clock_time_get as readClock } from './clock'
import { getInode } from './descriptors'
import { NOENT, OK } from './errno'
import { fd_readdir as readDirectory } from './files'
import {
  O_CREATE, path_create_directory as createDirectory, path_filestat_get as statPath, path_open as openPath,
  path_rename as renamePath,
} from './paths'
import { enableReport, LISTED, MADE, MISSED, reportDate, reportPath } from './report'

export * from './adapter'

const REALTIME_CLOCK: i32 = 0

/** Like `run_described`, and the output also has the report. */
export function run_observed(): void {
  enableReport()
  run_described()
}

export function clock_time_get(clock: i32, precision: u64, result: u32): i32 {
  if (clock == REALTIME_CLOCK) reportDate()
  return readClock(clock, precision, result)
}

export function fd_readdir(fd: i32, buffer: u32, length: u32, cookie: u64, result: u32): i32 {
  const error = readDirectory(fd, buffer, length, cookie, result)
  if (error == OK && cookie == 0) reportPath(LISTED, getInode(fd), 0, 0)
  return error
}

export function path_create_directory(from: i32, path: u32, length: u32): i32 {
  const error = createDirectory(from, path, length)
  if (error == OK) reportPath(MADE, getInode(from), path, length)
  return error
}

export function path_filestat_get(from: i32, lookup: i32, path: u32, length: u32, result: u32): i32 {
  const error = statPath(from, lookup, path, length, result)
  if (error == NOENT) reportPath(MISSED, getInode(from), path, length)
  return error
}

export function path_rename(from: i32, path: u32, length: u32, to: i32, newPath: u32, newLength: u32): i32 {
  const error = renamePath(from, path, length, to, newPath, newLength)
  if (error == OK) reportPath(MADE, getInode(to), newPath, newLength)
  return error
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
  const error = openPath(from, lookup, path, length, how, rights, inherited, flags, result)
  if (error == NOENT && (how & O_CREATE) == 0) reportPath(MISSED, getInode(from), path, length)
  if (error == OK && (how & O_CREATE) != 0) reportPath(MADE, getInode(from), path, length)
  return error
}

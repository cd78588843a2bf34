/**
 * Implements WASI preview 1 on the task interface. `linkLibrary` links this adapter into a program before the module is
 * signed, so nodes run it like any other task. It must have no static data: no strings, arrays or objects. The linker
 * drops the start function, so a variable's initial value must be a literal.
 */
import { inputRead, inputSize, programStart } from './abi'
import { startDateAt } from './clock'
import { getInode, initDescriptors } from './descriptors'
import {
  addFixedEntry, displaceEntry, ENTRY_INODE, findEntry, initDirectories, rootDirectory, setName, unhideEntry,
} from './directory'
import { OK } from './errno'
import { createRoot } from './image'
import { allocateOrTrap, getField, getField64, heapBase, initMemory, setField, setField64 } from './memory'
import { createInode, IN_INPUT, inodeType, setAllTimes, TYPE_DIRECTORY } from './nodes'
import { finishOutput, initOutput, isPlainMode } from './output'
import { seedRandom } from './random'
import { watchEmptyInput } from './report'
import { openStandardFiles } from './standard-files'

export { clock_res_get, clock_time_get, poll_oneoff } from './clock'
export { fd_advise, fd_close, fd_datasync, fd_fdstat_get, fd_fdstat_set_flags, fd_fdstat_set_rights, fd_renumber, fd_sync, sock_accept, sock_recv, sock_send, sock_shutdown } from './descriptors'
export { fd_allocate, fd_filestat_get, fd_filestat_set_size, fd_filestat_set_times, fd_pread, fd_prestat_dir_name, fd_prestat_get, fd_pwrite, fd_read, fd_readdir, fd_seek, fd_tell, fd_write } from './files'
export {
  max_pages,
  memory_grow,
  memory_grow_above_stack,
  memory_size,
  memory_size_below_stack,
} from './memory'
export {
  path_create_directory,
  path_filestat_get,
  path_filestat_set_times,
  path_link,
  path_open,
  path_readlink,
  path_remove_directory,
  path_rename,
  path_symlink,
  path_unlink_file,
} from './paths'
export { random_get } from './random'

/** Nonzero once the program has called `proc_exit`. */
export let ended: i32 = 0
let exitCode: i32 = 0

/** How many bytes of the input seed the random numbers in plain mode. */
const SEED_SAMPLE_BYTES: u32 = 4096

/** Field offsets in the input header that `encodeProgramInput` (src/input.ts) writes. */
const HEADER_LENGTH: u32 = 0
const SEED: u32 = 4
const ARGUMENTS: u32 = 12
const ENVIRONMENT: u32 = 24
const STDIN: u32 = 36
const ENTRIES: u32 = 44
const FIRST_ENTRY: u32 = 48
const ENTRY_BYTES: u32 = 24

/** Offset of the input header's copy in the adapter's memory. */
let header: u32 = 0
/** Offset of the date and the entries' times in that header, or 0 if it has none. */
let times: u32 = 0

/** Runs the program with the task's input as its stdin, and its stdout as the task's output. */
export function run_plain(): void {
  initMemory()
  initOutput(true)
  header = allocateOrTrap(FIRST_ENTRY + 8)
  setField(header, ARGUMENTS, 1)
  setField(header, ARGUMENTS + 4, FIRST_ENTRY)
  setField(header, ARGUMENTS + 8, 8)
  // "program" and a final NUL.
  setField64(header, FIRST_ENTRY, 0x006d_6172_676f_7270)
  setField(header, STDIN + 4, inputSize())
  const sample = allocateOrTrap(SEED_SAMPLE_BYTES)
  const sampled = inputRead(heapBase + sample, 0, SEED_SAMPLE_BYTES)
  let seed: u64 = inputSize()
  for (let at = 0; at < sampled; at++) seed = (seed ^ load<u8>(heapBase + sample + at)) * 0x100_0000_01b3
  seedRandom(seed)
  start()
}

/** Runs the program with the arguments, environment, stdin and files that are encoded in the task's input. */
export function run_described(): void {
  initMemory()
  initOutput(false)
  header = allocateOrTrap(4)
  if (inputRead(heapBase + header, 0, 4) != 4) unreachable()
  const bytes = headerField(HEADER_LENGTH)
  if (bytes < FIRST_ENTRY || bytes > <u32>inputSize()) unreachable()
  header = allocateOrTrap(bytes)
  inputRead(heapBase + header, 0, bytes)
  seedRandom(getField64(header, SEED))
  const entriesEnd = FIRST_ENTRY + headerField(ENTRIES) * ENTRY_BYTES
  if (headerField(ARGUMENTS + 4) > entriesEnd) {
    times = entriesEnd
    startDateAt(getField64(header, times), getField64(header, SEED))
  }
  start()
}

function start(): void {
  initDescriptors()
  initDirectories(createRoot())
  addInputFiles()
  openStandardFiles(headerField(STDIN), headerField(STDIN + 4))
  if (!isPlainMode && headerField(STDIN + 4) == 0) watchEmptyInput(getInode(0))
  programStart()
  if (isPlainMode && exitCode != 0) unreachable()
  finishOutput(exitCode)
}

/**
 * Adds the input's files to the file system. Their directories merge with those of the image, and their names take
 * precedence. Each input entry refers to its directory by a 1-based index; the root is 0.
 */
function addInputFiles(): void {
  const count = headerField(ENTRIES)
  const inodes = allocateOrTrap(count * 4 + 4)
  setField(inodes, 0, rootDirectory)
  for (let index: u32 = 0; index < count; index++) {
    const at = FIRST_ENTRY + index * ENTRY_BYTES
    const parent = getField(inodes, headerField(at) * 4)
    const type = headerField(at + 12)
    setName(heapBase + header + headerField(at + 4), headerField(at + 8))
    let entry = findEntry(parent)
    if (entry != 0 && type == TYPE_DIRECTORY && inodeType(getField(entry, ENTRY_INODE)) == TYPE_DIRECTORY)
      unhideEntry(entry)
    else {
      if (entry != 0) displaceEntry(entry)
      entry = addFixedEntry(parent, createInode(type, IN_INPUT, headerField(at + 16), headerField(at + 20)), 0)
    }
    const modified: u64 = times == 0 ? 0 : getField64(header, times + 8 + index * 8)
    if (modified != 0) setAllTimes(getField(entry, ENTRY_INODE), modified)
    setField(inodes, index * 4 + 4, getField(entry, ENTRY_INODE))
  }
}

function headerField(offset: u32): u32 {
  return getField(header, offset)
}

export function proc_exit(code: i32): void {
  ended = 1
  exitCode = code
}

export function proc_raise(_signal: i32): i32 {
  unreachable()
  return OK
}

export function sched_yield(): i32 {
  return OK
}

export function args_sizes_get(count: u32, bytes: u32): i32 {
  return listSizes(ARGUMENTS, count, bytes)
}

export function args_get(pointers: u32, texts: u32): i32 {
  return list(ARGUMENTS, pointers, texts)
}

export function environ_sizes_get(count: u32, bytes: u32): i32 {
  return listSizes(ENVIRONMENT, count, bytes)
}

export function environ_get(pointers: u32, texts: u32): i32 {
  return list(ENVIRONMENT, pointers, texts)
}

/** Whether the task's environment has a variable of this name. */
export function hasVariable(name: u32, length: u32): bool {
  let at = heapBase + header + headerField(ENVIRONMENT + 4)
  for (let left = headerField(ENVIRONMENT); left > 0; left--) {
    let same: u32 = 0
    while (same < length && load<u8>(at + same) == load<u8>(name + same)) same++
    if (same == length && load<u8>(at + same) == 0x3d /* = */) return true
    while (load<u8>(at++) != 0);
  }
  return false
}

function listSizes(which: u32, count: u32, bytes: u32): i32 {
  store<u32>(count, headerField(which))
  store<u32>(bytes, headerField(which + 8))
  return OK
}

/** Copies the arguments or the environment to the program: NUL-terminated strings, and a pointer to each. */
function list(which: u32, pointers: u32, texts: u32): i32 {
  const count = headerField(which)
  memory.copy(texts, heapBase + header + headerField(which + 4), headerField(which + 8))
  let at = texts
  for (let index: u32 = 0; index < count; index++) {
    store<u32>(pointers + index * 4, at)
    while (load<u8>(at++) != 0);
  }
  return OK
}

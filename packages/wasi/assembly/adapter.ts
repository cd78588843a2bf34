/**
 * WASI preview 1 out of the four functions of tasks. `linkLibrary` puts this under a program before the module is signed, so
 * every node runs it as it runs any task. Nothing in here may need memory of its own: no text, no arrays, no objects.
 */
import { inputRead, inputSize, programStart } from './abi'
import { ERR, kindOfDescriptor, NODE_KIND, OUT, open, openTable, RIGHT_READ } from './descriptors'
import { BADF, OK } from './errno'
import { ROOT_DESCRIPTOR } from './files'
import { base, openMemory, take } from './memory'
import { addFromInput, FILE, FOLDER, root } from './nodes'
import { openOutput, plain, writeEnd } from './output'

export {
  clock_res_get,
  clock_time_get,
  poll_oneoff,
  sock_accept,
  sock_recv,
  sock_send,
  sock_shutdown,
} from './clock'
export { fd_close, fd_renumber } from './descriptors'
export {
  fd_allocate,
  fd_fdstat_get,
  fd_fdstat_set_flags,
  fd_fdstat_set_rights,
  fd_filestat_get,
  fd_filestat_set_size,
  fd_pread,
  fd_prestat_dir_name,
  fd_prestat_get,
  fd_pwrite,
  fd_read,
  fd_readdir,
  fd_seek,
  fd_tell,
  fd_write,
  path_open,
} from './files'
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
  path_readlink,
  path_remove_directory,
  path_rename,
  path_symlink,
  path_unlink_file,
} from './paths'

/** Not 0 once the program has ended itself. */
export let ended: i32 = 0
let exitCode: i32 = 0

/** Bytes of the input that seed the random numbers of a plain task. */
const SEEDING: u32 = 4096

/** Head of a described input, numbers of four bytes; src/input.ts writes it. */
const HEAD_LENGTH: u32 = 0
const SEED: u32 = 4
const ARGUMENTS: u32 = 12
const ENVIRONMENT: u32 = 24
const STDIN: u32 = 36
const ENTRIES: u32 = 44
const FIRST_ENTRY: u32 = 48
const ENTRY_BYTES: u32 = 24

/** Where the head lies in the adapter's memory. */
let head: u32 = 0
let random: u64 = 0

/** The input is standard input; standard output is the output. */
export function run_plain(): void {
  openMemory()
  openTable()
  openOutput(true)
  head = takeOrEnd(FIRST_ENTRY + 8)
  store<u32>(base + head + ARGUMENTS, 1)
  store<u32>(base + head + ARGUMENTS + 4, FIRST_ENTRY)
  store<u32>(base + head + ARGUMENTS + 8, 8)
  // "program" and its final zero.
  store<u64>(base + head + FIRST_ENTRY, 0x006d_6172_676f_7270)
  store<u32>(base + head + STDIN + 4, inputSize())
  const sample = takeOrEnd(SEEDING)
  const sampled = inputRead(base + sample, 0, SEEDING)
  random = inputSize()
  for (let at = 0; at < sampled; at++) random = (random ^ load<u8>(base + sample + at)) * 0x100_0000_01b3
  start()
}

/** The input describes arguments, environment, standard input and files. */
export function run_described(): void {
  openMemory()
  openTable()
  openOutput(false)
  const length = takeOrEnd(8)
  if (inputRead(base + length, 0, 4) != 4) unreachable()
  const bytes = load<u32>(base + length)
  if (bytes < FIRST_ENTRY || bytes > <u32>inputSize()) unreachable()
  head = takeOrEnd(bytes)
  inputRead(base + head, 0, bytes)
  random = load<u64>(base + head + SEED)
  start()
}

function takeOrEnd(bytes: u32): u32 {
  const place = take(bytes)
  if (place == 0) unreachable()
  return place
}

function start(): void {
  const input = addFromInput(0, 0, 0, FOLDER, 0, 0)
  open(ROOT_DESCRIPTOR, NODE_KIND, root, 0, ~(<u64>0))
  addEntries(input)
  const from = headField(STDIN)
  const stdin = addFromInput(0, 0, 0, FILE, from, headField(STDIN + 4))
  open(0, NODE_KIND, stdin, 0, RIGHT_READ | 4 | 32)
  open(1, OUT, 0, 0, 0)
  open(2, ERR, 0, 0, 0)
  programStart()
  if (plain && exitCode != 0) unreachable()
  writeEnd(exitCode)
}

/** Entries name their folder by its number; the root is 0. They stand in the order in which nodes are made. */
function addEntries(first: u32): void {
  const count = headField(ENTRIES)
  const nodes = takeOrEnd(count * 4 + 4)
  store<u32>(base + nodes, first)
  for (let index: u32 = 0; index < count; index++) {
    const at = FIRST_ENTRY + index * ENTRY_BYTES
    const parent = load<u32>(base + nodes + headField(at) * 4)
    const name = head + headField(at + 4)
    const node = addFromInput(
      parent,
      name,
      headField(at + 8),
      headField(at + 12),
      headField(at + 16),
      headField(at + 20),
    )
    store<u32>(base + nodes + index * 4 + 4, node)
  }
}

function headField(offset: u32): u32 {
  return load<u32>(base + head + offset)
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

function listSizes(which: u32, count: u32, bytes: u32): i32 {
  store<u32>(count, headField(which))
  store<u32>(bytes, headField(which + 8))
  return OK
}

/** Texts lie one after the other, each with a final zero. */
function list(which: u32, pointers: u32, texts: u32): i32 {
  const count = headField(which)
  memory.copy(texts, base + head + headField(which + 4), headField(which + 8))
  let at = texts
  for (let index: u32 = 0; index < count; index++) {
    store<u32>(pointers + index * 4, at)
    while (load<u8>(at++) != 0);
  }
  return OK
}

/** SplitMix64, https://prng.di.unimi.it/splitmix64.c */
export function random_get(address: u32, length: u32): i32 {
  let bits: u64 = 0
  for (let index: u32 = 0; index < length; index++) {
    if ((index & 7) == 0) {
      random += 0x9e37_79b9_7f4a_7c15
      bits = (random ^ (random >> 30)) * 0xbf58_476d_1ce4_e5b9
      bits = (bits ^ (bits >> 27)) * 0x94d0_49bb_1331_11eb
      bits ^= bits >> 31
    }
    store<u8>(address + index, <u8>bits)
    bits >>= 8
  }
  return OK
}

export function fd_sync(fd: i32): i32 {
  return kindOfDescriptor(fd) == 0 ? BADF : OK
}

export function fd_datasync(fd: i32): i32 {
  return fd_sync(fd)
}

export function fd_advise(fd: i32, _offset: u64, _length: u64, _advice: i32): i32 {
  return fd_sync(fd)
}

export function fd_filestat_set_times(fd: i32, _accessed: u64, _modified: u64, _flags: i32): i32 {
  return fd_sync(fd)
}

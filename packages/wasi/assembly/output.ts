/**
 * The task's output. In plain mode it is the program's standard output, and standard error goes to the log. Otherwise it
 * is a sequence of records, which src/output.ts decodes.
 */
import { logWrite, outputWrite } from './abi'
import { addressOf, runLength } from './content'
import { FLAGS, firstEntry, HIDDEN, NAME, NAME_LENGTH, NEXT, NODE, ownEntry, PARENT, root } from './directory'
import { allocateOrTrap, base, get, set } from './memory'
import { DIRECTORY, FILE, IN_MEMORY, SYMLINK, sizeOf, sourceOf, typeOf } from './nodes'
import { SLASH, targetOf } from './resolve'

export let plain: bool = true

const EXIT_RECORD: u8 = 0
const STDOUT_RECORD: u8 = 1
const STDERR_RECORD: u8 = 2
const FILE_RECORD: u8 = 3

let scratch: u32 = 0

export function initOutput(isPlain: bool): void {
  plain = isPlain
  scratch = allocateOrTrap(8)
}

function beginRecord(kind: u8, length: u32): void {
  store<u8>(base + scratch, kind)
  set(scratch, 1, length)
  outputWrite(base + scratch, 5)
}

function writeNumber(value: u32, bytes: u32): void {
  set(scratch, 0, value)
  outputWrite(base + scratch, bytes)
}

/** Writes I/O vectors to standard output or standard error, and returns their total length. */
export function writeStream(isError: bool, vectors: u32, count: u32): u32 {
  const end = vectors + count * 8
  let total: u32 = 0
  for (let vector = vectors; vector < end; vector += 8) total += load<u32>(vector + 4)
  if (!plain && total > 0) beginRecord(isError ? STDERR_RECORD : STDOUT_RECORD, total)
  for (let vector = vectors; vector < end; vector += 8) {
    const length = load<u32>(vector + 4)
    if (length == 0) continue
    if (plain && isError) logWrite(load<u32>(vector), length)
    else outputWrite(load<u32>(vector), length)
  }
  return total
}

/** Writes the files that the program created, and its exit code. */
export function writeEnd(code: i32): void {
  if (plain) return
  writeFiles(root, 0)
  beginRecord(EXIT_RECORD, 4)
  writeNumber(code, 4)
}

/**
 * Writes the files below a directory to the output, recursively. A symbolic link to such a file is written as a copy.
 */
function writeFiles(directory: u32, prefixBytes: u32): void {
  for (let entry = firstEntry(directory); entry != 0; entry = get(entry, NEXT)) {
    if ((get(entry, FLAGS) & HIDDEN) != 0) continue
    const pathBytes = prefixBytes + get(entry, NAME_LENGTH)
    let node = get(entry, NODE)
    if (typeOf(node) == DIRECTORY) writeFiles(node, pathBytes + 1)
    if (typeOf(node) == SYMLINK) node = targetOf(directory, node)
    if (node == 0 || typeOf(node) != FILE || sourceOf(node) != IN_MEMORY) continue
    const size = <u32>sizeOf(node)
    beginRecord(FILE_RECORD, 4 + pathBytes + size)
    writeNumber(pathBytes, 4)
    writePath(entry)
    for (let at: u32 = 0; at < size; at += runLength(at, size)) outputWrite(addressOf(node, at), runLength(at, size))
  }
}

function writePath(entry: u32): void {
  if (get(entry, PARENT) != root) {
    writePath(ownEntry(get(entry, PARENT)))
    writeNumber(SLASH, 1)
  }
  outputWrite(base + entry + NAME, get(entry, NAME_LENGTH))
}

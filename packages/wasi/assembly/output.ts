/**
 * The task's output. In plain mode it is the program's standard output, and standard error goes to the log. Otherwise it
 * is a sequence of records, which src/output.ts decodes.
 */
import { logWrite, outputWrite } from './abi'
import { contentAddress, contiguousBytes } from './content'
import {
  ENTRY_FLAGS, ENTRY_INODE, ENTRY_NAME, ENTRY_NAME_LENGTH, ENTRY_NEXT, ENTRY_PARENT, entryInParent, firstEntry,
  FLAG_SCRATCH, rootDirectory,
} from './directory'
import { allocateOrTrap, getField, heapBase, setField } from './memory'
import { IN_MEMORY, inodeSize, inodeSource, inodeType, TYPE_DIRECTORY, TYPE_FILE, TYPE_SYMLINK } from './nodes'
import { resolveSymlink, SLASH } from './resolve'

export let isPlainMode: bool = true

const EXIT_RECORD: u8 = 0
const STDOUT_RECORD: u8 = 1
const STDERR_RECORD: u8 = 2
const FILE_RECORD: u8 = 3

let scratch: u32 = 0

export function initOutput(isPlain: bool): void {
  isPlainMode = isPlain
  scratch = allocateOrTrap(8)
}

function beginRecord(kind: u8, length: u32): void {
  store<u8>(heapBase + scratch, kind)
  setField(scratch, 1, length)
  outputWrite(heapBase + scratch, 5)
}

export function writeNumber(value: u32, bytes: u32): void {
  setField(scratch, 0, value)
  outputWrite(heapBase + scratch, bytes)
}

/** Begins the record of an empty file. The caller must then write its path. */
export function beginEmptyFile(pathBytes: u32): void {
  beginRecord(FILE_RECORD, 4 + pathBytes)
  writeNumber(pathBytes, 4)
}

/** Writes I/O vectors to standard output or standard error, and returns their total length. */
export function writeStream(isError: bool, vectors: u32, count: u32): u32 {
  const end = vectors + count * 8
  let total: u32 = 0
  for (let vector = vectors; vector < end; vector += 8) total += load<u32>(vector + 4)
  if (!isPlainMode && total > 0) beginRecord(isError ? STDERR_RECORD : STDOUT_RECORD, total)
  for (let vector = vectors; vector < end; vector += 8) {
    const length = load<u32>(vector + 4)
    if (length == 0) continue
    if (isPlainMode && isError) logWrite(load<u32>(vector), length)
    else outputWrite(load<u32>(vector), length)
  }
  return total
}

/** Ends the task with "out of memory to copy a sent file", written as little-endian numbers. */
export function failToCopy(): void {
  if (!isPlainMode) {
    beginRecord(STDERR_RECORD, 34)
    writeText(0x6d20666f2074756f)
    writeText(0x6f742079726f6d65)
    writeText(0x20612079706f6320)
    writeText(0x6c696620746e6573)
    writeText(0xa65)
  }
  unreachable()
}

export function writeText(text: u64): void {
  for (let rest = text; rest != 0; rest >>= 8) writeNumber(<u32>rest, 1)
}

/** Writes the files that the program created or changed, and its exit code. */
export function finishOutput(code: i32): void {
  if (isPlainMode) return
  writeFiles(rootDirectory, 0)
  beginRecord(EXIT_RECORD, 4)
  writeNumber(code, 4)
}

/** Writes the files below a directory to the output, recursively. Symbolic links are written as copies. */
function writeFiles(directory: u32, prefixBytes: u32): void {
  for (let entry = firstEntry(directory); entry != 0; entry = getField(entry, ENTRY_NEXT)) {
    if ((getField(entry, ENTRY_FLAGS) & FLAG_SCRATCH) != 0) continue
    const pathBytes = prefixBytes + getField(entry, ENTRY_NAME_LENGTH)
    let inode = getField(entry, ENTRY_INODE)
    if (inodeType(inode) == TYPE_DIRECTORY) writeFiles(inode, pathBytes + 1)
    if (inodeType(inode) == TYPE_SYMLINK) inode = resolveSymlink(directory, inode)
    if (inode == 0 || inodeType(inode) != TYPE_FILE || inodeSource(inode) != IN_MEMORY) continue
    const size = <u32>inodeSize(inode)
    beginRecord(FILE_RECORD, 4 + pathBytes + size)
    writeNumber(pathBytes, 4)
    writePath(entry)
    for (let at: u32 = 0; at < size; at += contiguousBytes(at, size))
      outputWrite(contentAddress(inode, at), contiguousBytes(at, size))
  }
}

function writePath(entry: u32): void {
  if (getField(entry, ENTRY_PARENT) != rootDirectory) {
    writePath(entryInParent(getField(entry, ENTRY_PARENT)))
    writeNumber(SLASH, 1)
  }
  outputWrite(heapBase + entry + ENTRY_NAME, getField(entry, ENTRY_NAME_LENGTH))
}

/**
 * Reports the paths that a program misses or creates, the folders that it lists, and that it reads the date: see src/report.ts. Each
 * finding is written at once, so a trap loses none.
 */
import {
  addEntry, ENTRY_NAME, ENTRY_NAME_LENGTH, entryInParent, findLoadedEntry, nameBuffer, parentDirectory, removeEntry, setName,
} from './directory'
import { getField, heapBase } from './memory'
import { createInode, IN_MEMORY, retainInode, TYPE_DIRECTORY, TYPE_FILE } from './nodes'
import { beginEmptyFile, writeNumber, writeText } from './output'
import { SLASH } from './resolve'

const MAX_FINDINGS: u32 = 10_000
const MAX_PATH_BYTES: u32 = 500

// Texts are little-endian numbers, because the adapter can have no static data.
export const MISSED: u64 = 0x2d_6465_7373_696d // "missed-"
export const MADE: u64 = 0x2d_6564_616d // "made-"
export const LISTED: u64 = 0x2d_6465_7473_696c // "listed-"
const DATE: u64 = 0x6574_6164 // "date"
const STDIN: u64 = 0x6e_6964_7473 // "stdin"
const FOLDER_START: u64 = 0x2d_6565_6b73_612e // ".askee-"
const FOLDER_END: u64 = 0x2f_7472_6f70_6572 // "report/"

let isEnabled: bool = false
let findings: u32 = 0
/** A directory outside the file system, with an entry for each reported path, and the inode of those entries. */
let reported: u32 = 0
let marker: u32 = 0
let hasReadDate: bool = false
/** The inode of an empty standard input, until the program has read it. */
let unreadInput: u32 = 0

export function enableReport(): void {
  isEnabled = true
}

export function reportDate(): void {
  if (isEnabled && !hasReadDate) beginFinding(DATE, 0)
  hasReadDate = true
}

/** An interpreter's script cannot report that it reads this input, so every described program does. */
export function watchEmptyInput(inode: u32): void {
  unreadInput = inode
}

export function reportRead(inode: u32): void {
  if (inode != unreadInput) return
  unreadInput = 0
  beginFinding(STDIN, 0)
}

/** Reports a path that starts at a directory, once. A created path is reported only to cancel an earlier miss. */
export function reportPath(kind: u64, directory: u32, path: u32, length: u32): void {
  if (!isEnabled || findings == (kind == MADE ? 0 : MAX_FINDINGS)) return
  let total = length + 1
  for (let at = directory; entryInParent(at) != 0; at = parentDirectory(at))
    total += getField(entryInParent(at), ENTRY_NAME_LENGTH) + 1
  if (total > MAX_PATH_BYTES) return
  memory.copy(copyDirectoryPath(directory), path, length)
  setName(heapBase + nameBuffer, total)
  const entry = reported == 0 ? 0 : findLoadedEntry(reported)
  if ((entry != 0) != (kind == MADE)) return
  if (kind == MADE) removeEntry(entry)
  else rememberPath()
  beginFinding(kind, 2 * total)
  for (let at: u32 = 0; at < total; at++) writeHexByte(load<u8>(heapBase + nameBuffer + at))
}

/** Counts the path in `nameBuffer` as reported. Without memory for that, it is reported again the next time. */
function rememberPath(): void {
  findings++
  if (marker == 0) {
    marker = createInode(TYPE_FILE, IN_MEMORY)
    if (marker == 0) return
    retainInode(marker)
    reported = createInode(TYPE_DIRECTORY, IN_MEMORY)
  }
  if (reported != 0) addEntry(reported, marker, 0)
}

function beginFinding(kind: u64, moreBytes: u32): void {
  beginEmptyFile(textLength(FOLDER_START) + textLength(FOLDER_END) + textLength(kind) + moreBytes)
  writeText(FOLDER_START)
  writeText(FOLDER_END)
  writeText(kind)
}

function textLength(text: u64): u32 {
  return 8 - <u32>clz(text) / 8
}

/** Copies a directory's path to `nameBuffer`, with a slash at both ends. Returns the address after it. */
function copyDirectoryPath(directory: u32): u32 {
  const entry = entryInParent(directory)
  let end = heapBase + nameBuffer
  if (entry != 0) {
    end = copyDirectoryPath(parentDirectory(directory))
    memory.copy(end, heapBase + entry + ENTRY_NAME, getField(entry, ENTRY_NAME_LENGTH))
    end += getField(entry, ENTRY_NAME_LENGTH)
  }
  store<u8>(end, SLASH)
  return end + 1
}

function writeHexByte(byte: u32): void {
  writeNumber(hexDigit(byte >> 4) | (hexDigit(byte & 15) << 8), 2)
}

function hexDigit(value: u32): u32 {
  return value < 10 ? 0x30 + value : 0x61 + value - 10
}

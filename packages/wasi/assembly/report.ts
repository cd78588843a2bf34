/**
 * Reports the paths that a program misses or creates, the folders that it lists, and that it reads the date: see src/report.ts. Each
 * finding is written at once, so a trap loses none. That costs fuel, so only observed.ts uses this code.
 */
import { ENTRY_NAME, ENTRY_NAME_LENGTH, entryInParent, parentDirectory } from './directory'
import { getField, heapBase } from './memory'
import { beginEmptyFile, writeNumber } from './output'
import { SLASH } from './resolve'

const MAX_FINDINGS: u32 = 10_000
const MAX_PATH_BYTES: u32 = 500

// Texts are little-endian numbers, because the adapter can have no static data.
export const MISSED: u64 = 0x2d_6465_7373_696d // "missed-"
export const MADE: u64 = 0x2d_6564_616d // "made-"
export const LISTED: u64 = 0x2d_6465_7473_696c // "listed-"
const DATE: u64 = 0x6574_6164 // "date"
const FOLDER_START: u64 = 0x2d_6565_6b73_612e // ".askee-"
const FOLDER_END: u64 = 0x2f_7472_6f70_6572 // "report/"

let findings: u32 = 0
let hasReadDate: bool = false

export function reportDate(): void {
  if (!hasReadDate) beginFinding(DATE, 0)
  hasReadDate = true
}

/** Reports a path that starts at a directory. It is written from the root. */
export function reportPath(kind: u64, directory: u32, path: u32, length: u32): void {
  let total = length + 1
  for (let at = directory; entryInParent(at) != 0; at = parentDirectory(at))
    total += getField(entryInParent(at), ENTRY_NAME_LENGTH) + 1
  // A created path only cancels an earlier miss, so it is reported beyond the limit too.
  if (total > MAX_PATH_BYTES || findings == (kind == MADE ? 0 : MAX_FINDINGS)) return
  if (kind != MADE) findings++
  beginFinding(kind, 2 * total)
  writeDirectory(directory)
  writeHex(path, length)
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

function writeText(text: u64): void {
  for (let rest = text; rest != 0; rest >>= 8) writeNumber(<u32>rest, 1)
}

/** Writes a directory's path, with a slash at both ends. */
function writeDirectory(directory: u32): void {
  const entry = entryInParent(directory)
  if (entry != 0) {
    writeDirectory(parentDirectory(directory))
    writeHex(heapBase + entry + ENTRY_NAME, getField(entry, ENTRY_NAME_LENGTH))
  }
  writeHexByte(SLASH)
}

function writeHex(address: u32, length: u32): void {
  for (let at: u32 = 0; at < length; at++) writeHexByte(load<u8>(address + at))
}

function writeHexByte(byte: u32): void {
  writeNumber(hexDigit(byte >> 4) | (hexDigit(byte & 15) << 8), 2)
}

function hexDigit(value: u32): u32 {
  return value < 10 ? 0x30 + value : 0x61 + value - 10
}

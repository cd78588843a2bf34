/**
 * Reports the paths and variables that a program misses, the folders that it lists, and that it reads the date: see src/report.ts.
 * Each finding is written at once, so a trap loses none.
 */
import {
  addEntry, ENTRY_FLAGS, ENTRY_NAME, ENTRY_NAME_LENGTH, entryInParent, findLoadedEntry, nameBuffer, parentDirectory, setName,
} from './directory'
import { getField, heapBase, setField } from './memory'
import { createInode, IN_MEMORY, inodeSize, retainInode, TOUCHED_RECORD, TYPE_DIRECTORY, TYPE_FILE } from './nodes'
import { beginEmptyFile, writeNumber, writeText } from './output'
import { SLASH } from './resolve'

const MAX_FINDINGS: u32 = 10_000
const MAX_RECORDS: u32 = 100_000
const MAX_PATH_BYTES: u32 = 500

/** The flags of a record. */
const IS_MISSED: u32 = 1
const IS_LISTED: u32 = 2
const IS_REMOVED: u32 = 4
const IS_FINAL: u32 = 8

// Texts are little-endian numbers, because the adapter can have no static data.
const MISSED: u64 = 0x2d_6465_7373_696d // "missed-"
const MADE: u64 = 0x2d_6564_616d // "made-"
const LISTED: u64 = 0x2d_6465_7473_696c // "listed-"
const GETENV: u64 = 0x2d_766e_6574_6567 // "getenv-"
const DATE: u64 = 0x6574_6164 // "date"
const STDIN: u64 = 0x6e_6964_7473 // "stdin"
const FOLDER_START: u64 = 0x2d_6565_6b73_612e // ".askee-"
const FOLDER_END: u64 = 0x2f_7472_6f70_6572 // "report/"

let isEnabled: bool = false
export let findings: u32 = 0
/** A directory outside the file system, whose entries are the records of paths and variables, and the inode of those entries. */
let records: u32 = 0
let marker: u32 = 0
let recordCount: u32 = 0
/** The record of the last finding. */
let latest: u32 = 0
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

/** The program has read a file, or has sought its end. */
export function reportRead(inode: u32): void {
  if (isEnabled && inodeSize(inode) == 0) reportOnce(getField(inode, TOUCHED_RECORD), MISSED, IS_MISSED)
  if (inode != unreadInput) return
  unreadInput = 0
  beginFinding(STDIN, 0)
}

/** @param isFinal whether the miss counts even if the program then creates the path */
export function reportMissed(directory: u32, path: u32, length: u32, isFinal: bool = false): void {
  const record = recordPath(directory, path, length)
  reportOnce(record, MISSED, IS_MISSED)
  if (isFinal) addFlag(record, IS_FINAL)
}

export function reportListed(directory: u32, path: u32, length: u32): void {
  reportOnce(recordPath(directory, path, length, true), LISTED, IS_LISTED)
}

export function reportVariable(name: u32, length: u32, isRemoved: bool): void {
  if (!isEnabled || length > MAX_PATH_BYTES) return
  // Unlike a name, a path begins with a slash.
  setName(name, length)
  if (isRemoved) addFlag(recordName(), IS_REMOVED)
  else reportOnce(recordName(), GETENV, IS_MISSED)
}

/** The program has created a file as `touch` does. The path is missed only if it reads that file while it is empty. */
export function reportTouched(directory: u32, path: u32, length: u32, inode: u32): void {
  if (isEnabled) setField(inode, TOUCHED_RECORD, recordPath(directory, path, length))
}

/** The program has created a path in a directory. If it has listed that before, the researcher's file would have appeared. */
export function reportCreated(directory: u32, path: u32, length: u32, parent: u32): void {
  const record = findings == 0 ? 0 : recordPath(parent, 0, 0)
  if (record != 0 && (getField(record, ENTRY_FLAGS) & IS_LISTED) != 0) reportMissed(directory, path, length, true)
}

/** After a removal, the researcher's computer would lack the path too. */
export function reportRemoved(directory: u32, path: u32, length: u32): void {
  addFlag(recordPath(directory, path, length), IS_REMOVED)
}

/**
 * Cancels the miss of a path that the program has created.
 * @param isLatestOnly whether to do so only if that miss was the last finding
 */
export function reportMade(directory: u32, path: u32, length: u32, isLatestOnly: bool): void {
  const record = findings == 0 ? 0 : recordPath(directory, path, length)
  if (record == 0 || (isLatestOnly && record != latest)) return
  if ((getField(record, ENTRY_FLAGS) & (IS_MISSED | IS_FINAL)) != IS_MISSED) return
  setField(record, ENTRY_FLAGS, getField(record, ENTRY_FLAGS) & ~IS_MISSED)
  writeFinding(MADE, record)
}

function addFlag(record: u32, flag: u32): void {
  if (record != 0) setField(record, ENTRY_FLAGS, getField(record, ENTRY_FLAGS) | flag)
}

function reportOnce(record: u32, kind: u64, flag: u32): void {
  if (record == 0 || findings == MAX_FINDINGS) return
  const flags = getField(record, ENTRY_FLAGS)
  if ((flags & (flag | IS_REMOVED)) != 0) return
  addFlag(record, flag)
  findings++
  latest = record
  writeFinding(kind, record)
}

/**
 * Returns the record of a path that starts at a directory, or 0 if it cannot be reported.
 * @param isListed whether the record's name ends in a slash, as it always does for an empty path
 */
function recordPath(directory: u32, path: u32, length: u32, isListed: bool = false): u32 {
  if (!isEnabled) return 0
  while (length > 0 && load<u8>(path + length - 1) == SLASH) length--
  let total = length + 1
  for (let at = directory; entryInParent(at) != 0; at = parentDirectory(at))
    total += getField(entryInParent(at), ENTRY_NAME_LENGTH) + 1
  if (total + <u32>isListed > MAX_PATH_BYTES) return 0
  memory.copy(copyDirectoryPath(directory), path, length)
  if (isListed && length > 0) store<u8>(heapBase + nameBuffer + total++, SLASH)
  setName(heapBase + nameBuffer, total)
  return recordName()
}

/** Returns the record of the name in `nameBuffer`, or 0 if there is no room for a new one. */
function recordName(): u32 {
  if (marker == 0) {
    marker = createInode(TYPE_FILE, IN_MEMORY)
    if (marker == 0) return 0
    retainInode(marker)
    records = createInode(TYPE_DIRECTORY, IN_MEMORY)
  }
  if (records == 0) return 0
  const record = findLoadedEntry(records)
  if (record != 0 || recordCount == MAX_RECORDS) return record
  recordCount++
  return addEntry(records, marker, 0)
}

function writeFinding(kind: u64, record: u32): void {
  const length = getField(record, ENTRY_NAME_LENGTH)
  beginFinding(kind, 2 * length)
  for (let at: u32 = 0; at < length; at++) writeHexByte(load<u8>(heapBase + record + ENTRY_NAME + at))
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

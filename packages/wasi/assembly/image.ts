/**
 * Reads the image of a campaign's shared files; src/image.ts describes its format. A file gets an inode and a directory
 * entry only when the program looks it up or lists its directory.
 */
import { sharedRead } from './abi'
import {
  addFixedEntry, findLoadedEntry, FLAG_HIDDEN, MAX_NAME_BYTES, nameBuffer, nameLength, setName,
} from './directory'
import { allocateOrTrap, getField, getField64, heapBase } from './memory'
import { createInode, IN_IMAGE, IN_INPUT, INODE_START, inodeSize, setAllTimes, TYPE_DIRECTORY, TYPE_FILE } from './nodes'

/** Whether this build supports shared files. If not, it omits the import `shared_read`, which older nodes reject. */
// @ts-expect-error: defined by scripts/compile.ts
const HAS_IMAGE: bool = SHARED != 0

/** The first eight bytes of an image: "AskeeIm1" as a little-endian number. */
const MAGIC: u64 = 0x316d_4965_656b_7341
const FIRST_RECORD: u64 = 8

/** Field offsets in a record of the image's index. */
const RECORD_NAME: u32 = 0
const RECORD_NAME_LENGTH: u32 = 4
const RECORD_TYPE: u32 = 6
const RECORD_FLAGS: u32 = 7
const RECORD_START: u32 = 8
const RECORD_SIZE: u32 = 16
const RECORD_BYTES: u32 = 24
/** The bits of `RECORD_FLAGS`. */
const IS_HIDDEN: u8 = 1
const HAS_TIME: u8 = 2

/** Buffer for the index record that was read last, followed by its file name and its time. */
let record: u32 = 0
let recordNameLength: u32 = 0

/** Copies bytes of the image to `address`. Traps if the image is too short. */
export function readImage(address: u32, offset: u64, length: u32): void {
  if (!HAS_IMAGE || <u32>sharedRead(address, offset, length) != length) unreachable()
}

/** Creates the root directory's inode from the image, or an empty root if there is no image. */
export function createRoot(): u32 {
  if (HAS_IMAGE) {
    record = allocateOrTrap(RECORD_BYTES + MAX_NAME_BYTES + 8)
    if (sharedRead(heapBase + record, 0, 8) != 0) {
      if (getField64(record, 0) != MAGIC) unreachable()
      readRecord(0)
      return inodeFromRecord()
    }
  }
  return createInode(TYPE_DIRECTORY, IN_INPUT)
}

function readRecord(number: u64): void {
  readImage(heapBase + record, FIRST_RECORD + number * RECORD_BYTES, RECORD_BYTES)
  recordNameLength = load<u16>(heapBase + record + RECORD_NAME_LENGTH)
  if (recordNameLength > MAX_NAME_BYTES) unreachable()
  readImage(heapBase + record + RECORD_BYTES, getField(record, RECORD_NAME), recordNameLength)
}

function inodeFromRecord(): u32 {
  const type = load<u8>(heapBase + record + RECORD_TYPE) == TYPE_DIRECTORY ? TYPE_DIRECTORY : TYPE_FILE
  const inode = createInode(type, IN_IMAGE, getField64(record, RECORD_START), getField64(record, RECORD_SIZE))
  if (inode != 0 && hasFlag(HAS_TIME)) {
    readImage(heapBase + record + RECORD_BYTES + MAX_NAME_BYTES, getField(record, RECORD_NAME) - 8, 8)
    setAllTimes(inode, getField64(record, RECORD_BYTES + MAX_NAME_BYTES))
  }
  return inode
}

function hasFlag(flag: u8): bool {
  return (load<u8>(heapBase + record + RECORD_FLAGS) & flag) != 0
}

function addRecord(directory: u32): u32 {
  return addFixedEntry(directory, inodeFromRecord(), hasFlag(IS_HIDDEN) ? FLAG_HIDDEN : 0)
}

/** Searches a directory of the image for the name in `nameBuffer`. Returns a new entry, or 0 if it is missing. */
export function findInImage(directory: u32): u32 {
  let low = getField64(directory, INODE_START)
  let high = low + inodeSize(directory)
  while (low < high) {
    const middle = (low + high) / 2
    readRecord(middle)
    let order =
      memory.compare(heapBase + nameBuffer, heapBase + record + RECORD_BYTES, min(nameLength, recordNameLength))
    if (order == 0) order = <i32>nameLength - <i32>recordNameLength
    if (order == 0) return addRecord(directory)
    if (order < 0) high = middle
    else low = middle + 1
  }
  return 0
}

/** Creates entries for all of a directory's children in the image that have none yet. */
export function loadFromImage(directory: u32): void {
  for (let index: u64 = 0; index < inodeSize(directory); index++) {
    readRecord(getField64(directory, INODE_START) + index)
    setName(heapBase + record + RECORD_BYTES, recordNameLength)
    if (findLoadedEntry(directory) == 0) addRecord(directory)
  }
}

/** Reads, writes and resizes the content of inodes. */
import { inputRead } from './abi'
import { addressOf, freeContent, reserve, runLength } from './content'
import { NOSPC, OK } from './errno'
import { readImage } from './image'
import { get64, set64 } from './memory'
import {
  DEVICE,
  IN_IMAGE,
  IN_INPUT,
  markModified,
  NULL_DEVICE,
  RANDOM_DEVICE,
  SIZE,
  START,
  sizeOf,
  sourceOf,
  typeOf,
} from './nodes'
import { random_get } from './random'

/** Copies up to `length` bytes of a file or device to `address`, and returns how many were copied. */
export function readNode(node: u32, position: u64, address: u32, length: u32): u32 {
  const source = sourceOf(node)
  if (typeOf(node) == DEVICE) {
    if (source == NULL_DEVICE) return 0
    if (source == RANDOM_DEVICE) random_get(address, length)
    else memory.fill(address, 0, length)
    return length
  }
  if (position >= sizeOf(node) || length == 0) return 0
  const bytes = <u32>min<u64>(length, sizeOf(node) - position)
  const offset = get64(node, START) + position
  if (source == IN_IMAGE) readImage(address, offset, bytes)
  else if (source == IN_INPUT) {
    if (<u32>inputRead(address, <u32>offset, bytes) != bytes) unreachable()
  } else {
    const start = <u32>position
    for (let at = start; at < start + bytes; at += runLength(at, start + bytes))
      memory.copy(address + at - start, addressOf(node, at), runLength(at, start + bytes))
  }
  return bytes
}

/** Writes to a device or a file in memory. A hole before `position` is filled with zeros. */
export function writeNode(node: u32, position: u64, address: u32, length: u32): i32 {
  if (typeOf(node) == DEVICE || length == 0) return OK
  if (position > u32.MAX_VALUE || !reserve(node, position + length)) return NOSPC
  if (position > sizeOf(node)) resizeNode(node, position)
  const start = <u32>position
  const end = start + length
  for (let at = start; at < end; at += runLength(at, end))
    memory.copy(addressOf(node, at), address + at - start, runLength(at, end))
  if (end > sizeOf(node)) set64(node, SIZE, end)
  markModified(node)
  return OK
}

/** Truncates a file in memory, or extends it with zeros. */
export function resizeNode(node: u32, size: u64): i32 {
  if (size == 0) freeContent(node)
  else if (!reserve(node, size)) return NOSPC
  const end = <u32>size
  for (let at = <u32>sizeOf(node); at < end; at += runLength(at, end))
    memory.fill(addressOf(node, at), 0, runLength(at, end))
  set64(node, SIZE, size)
  markModified(node)
  return OK
}

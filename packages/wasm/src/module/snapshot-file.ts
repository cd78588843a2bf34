/** The file from which `snapshot-entry.ts` restores a memory: a header, the changed blocks and a checksum. */
import { PAGE_BYTES } from './model.ts'
import { BUFFER_BYTES as HEADER_BYTES, STACK_TOP } from './snapshot-entry.ts'

/** Memory is compared in blocks of this size. */
const BLOCK_BYTES = 16_384
/** The header consists of pairs: the added pages and the number of ranges, then each range's address and size. */
const MAX_RANGES = HEADER_BYTES / 8 - 1

/** Returns the parts of a snapshot without its checksum, given the two saved memories. */
export function encodeSnapshot(before: Uint8Array, after: Uint8Array): Uint8Array[] {
  const ranges: { start: number; end: number }[] = []
  for (let start = 0; start < after.length; start += BLOCK_BYTES) {
    const end = start + BLOCK_BYTES
    if (!hasChanged(before, after, start, end)) continue
    const last = ranges.at(-1)
    // Once the header is full, the last range grows to cover all further changes.
    if (last !== undefined && (last.end === start || ranges.length === MAX_RANGES)) last.end = end
    else ranges.push({ start, end })
  }
  const addedPages = (after.length - before.length) / PAGE_BYTES
  const numbers = [
    addedPages,
    ranges.length,
    ...ranges.flatMap(({ start, end }) => [STACK_TOP + start, end - start]),
  ]
  const header = new DataView(new ArrayBuffer(HEADER_BYTES))
  for (const [at, number] of numbers.entries()) header.setUint32(4 * at, number, true)
  return [new Uint8Array(header.buffer), ...ranges.map(({ start, end }) => after.subarray(start, end))]
}

/** Returns the bytes by which a snapshot grows a task's memory. */
export function readAddedMemory(snapshot: Uint8Array): number {
  return new DataView(snapshot.buffer, snapshot.byteOffset).getUint32(0, true) * PAGE_BYTES
}

function hasChanged(before: Uint8Array, after: Uint8Array, start: number, end: number): boolean {
  // Memory that was added starts as zeros.
  if (start >= before.length) return after.subarray(start, end).some((byte) => byte !== 0)
  for (let at = start; at < end; at++) if (before[at] !== after[at]) return true
  return false
}

/**
 * A conversion's record has what is needed to rebuild the reference module from the optimized one. Checkpoints name the reference
 * module's digest, which depends on the memory size.
 */
import { ByteReader } from '../binary/reader.ts'
import { ByteWriter } from '../binary/writer.ts'

export interface ConversionCounts {
  /** The numbers of `resume` variants, and of the dispatchers that call them. */
  readonly copies: number
  readonly leaves: number
  /** The size of the largest saved frame, in 64-bit words. */
  readonly slots: number
  readonly framePages: number
}

/**
 * Encodes the counts, and then each run of replaced functions: its first index, its length, and the reference module's bodies.
 * @param code the reference module's code, which is not copied
 */
export function encodeConversionRecord(
  { copies, leaves, slots, framePages }: ConversionCounts,
  code: readonly Uint8Array[],
  firstFunction: number,
  isReplaced: (index: number) => boolean,
): Uint8Array[] {
  const parts = [new ByteWriter(32).u32(copies).u32(leaves).u32(slots).u32(framePages).view()]
  let index = firstFunction
  for (const chunk of code) {
    for (const reader = new ByteReader(chunk); !reader.atEnd; ) {
      const [first, start, isKept] = [index, reader.pos, isReplaced(index)]
      for (; !reader.atEnd && isReplaced(index) === isKept; index++) reader.skip(reader.u32())
      if (!isKept) continue
      parts.push(
        new ByteWriter(16)
          .u32(first)
          .u32(index - first)
          .view(),
        chunk.subarray(start, reader.pos),
      )
    }
  }
  return parts
}

/** Returns the counts, and the reference module's bodies by function index. */
export function decodeConversionRecord(record: Uint8Array): {
  counts: ConversionCounts
  bodies: Map<number, Uint8Array>
} {
  const reader = new ByteReader(record)
  const counts = { copies: reader.u32(), leaves: reader.u32(), slots: reader.u32(), framePages: reader.u32() }
  const bodies = new Map<number, Uint8Array>()
  while (!reader.atEnd) {
    const [first, count] = [reader.u32(), reader.u32()]
    for (let index = first; index < first + count; index++) {
      const length = reader.u32()
      reader.skip(length)
      bodies.set(index, record.subarray(reader.pos - length, reader.pos))
    }
  }
  return { counts, bodies }
}

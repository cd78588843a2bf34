/**
 * A conversion's record has what is needed to rebuild the reference module from the optimized one. Checkpoints name the reference
 * module's digest, which depends on the memory size.
 */
import { constants, zstdCompressSync, zstdDecompressSync } from 'node:zlib'
import { ByteReader } from '../binary/reader.ts'
import { ByteWriter } from '../binary/writer.ts'

/** Exceeds a chunk of code, so that no buffer is copied to grow. Unused capacity takes no memory. */
const BUFFER_BYTES = 8 * 1024 * 1024

export interface ConversionCounts {
  /** The numbers of `resume` variants, and of the dispatchers that call them. */
  readonly copies: number
  readonly leaves: number
  /** The size of the largest saved frame, in 64-bit words. */
  readonly slots: number
  readonly framePages: number
}

/**
 * Encodes the counts, and then the replaced functions of each chunk of the reference module's code: their indices and bodies. They
 * are compressed, because they would otherwise raise the conversion's peak memory.
 */
export function encodeConversionRecord(
  { copies, leaves, slots, framePages }: ConversionCounts,
  code: readonly Uint8Array[],
  firstFunction: number,
  isReplaced: (index: number) => boolean,
): Uint8Array[] {
  const parts = [new ByteWriter(32).u32(copies).u32(leaves).u32(slots).u32(framePages).view()]
  const replaced = new ByteWriter(BUFFER_BYTES)
  const params = { [constants.ZSTD_c_compressionLevel]: 1 }
  let index = firstFunction
  for (const chunk of code) {
    replaced.clear()
    for (const reader = new ByteReader(chunk); !reader.atEnd; index++) {
      const start = reader.pos
      reader.skip(reader.u32())
      if (isReplaced(index)) replaced.u32(index).range(chunk, start, reader.pos)
    }
    if (replaced.length === 0) continue
    const compressed = zstdCompressSync(replaced.view(), { params, chunkSize: BUFFER_BYTES })
    parts.push(new ByteWriter(16).u32(replaced.length).u32(compressed.length).view(), compressed)
  }
  // The garbage collector would free it too late.
  ;(replaced.view().buffer as ArrayBuffer).transfer(0)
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
    const maxOutputLength = reader.u32()
    const replaced = zstdDecompressSync(readSized(reader, record), {
      maxOutputLength,
      chunkSize: maxOutputLength + 64,
    })
    for (const entries = new ByteReader(replaced); !entries.atEnd;)
      bodies.set(entries.u32(), readSized(entries, replaced))
  }
  return { counts, bodies }
}

function readSized(reader: ByteReader, bytes: Uint8Array): Uint8Array {
  const length = reader.u32()
  reader.skip(length)
  return bytes.subarray(reader.pos - length, reader.pos)
}

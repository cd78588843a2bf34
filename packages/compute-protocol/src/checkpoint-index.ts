import { AskeeError, type Digest, fromHex, sha256, toHex } from '@askee/core'
import { MIB } from '@askee/core/units'

export interface Chunk {
  readonly digest: Digest
  readonly bytes: number
}

const MIN_CHUNK_BYTES = MIB
export const MAX_CHUNK_BYTES = 4 * MIB
/** Size of one index entry: a digest and a length. */
const ENTRY_BYTES = 36
/** Maximum size of a checkpoint's index: enough for a checkpoint of 4 GiB in minimum-size chunks. */
export const MAX_CHUNK_INDEX_BYTES = 4200 * ENTRY_BYTES

/** Lookup table of the Gear rolling hash: the first four bytes of the SHA-256 of each byte value. */
const GEAR = Int32Array.from({ length: 256 }, (_, byte) => sha256(Uint8Array.of(byte)).readInt32BE(0))

/**
 * Splits a checkpoint by content-defined chunking, without copying, so that unchanged memory gives the same chunks even
 * if it moves. All nodes must split identically, because replicas compare the digests of their chunk indexes.
 */
export function* splitCheckpoint(checkpoint: Uint8Array): Generator<Uint8Array> {
  for (let start = 0; start < checkpoint.byteLength;) {
    const limit = Math.min(checkpoint.byteLength, start + MAX_CHUNK_BYTES)
    let end = Math.min(limit, start + MIN_CHUNK_BYTES)
    for (let hash = -1; end < limit && hash >>> 14 !== 0; end++) {
      hash = ((hash << 1) + (GEAR[checkpoint[end] as number] as number)) | 0
    }
    yield checkpoint.subarray(start, end)
    start = end
  }
}

/** Like `splitCheckpoint`, for a checkpoint that arrives in parts of any size. */
export async function* splitCheckpointStream(parts: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  const buffer = new Uint8Array(MAX_CHUNK_BYTES)
  let filled = 0
  for await (const part of parts) {
    for (let at = 0; at < part.byteLength;) {
      const piece = part.subarray(at, at + MAX_CHUNK_BYTES - filled)
      buffer.set(piece, filled)
      at += piece.byteLength
      filled += piece.byteLength
      if (filled < MAX_CHUNK_BYTES) break
      const [chunk = buffer] = splitCheckpoint(buffer)
      yield chunk.slice()
      buffer.copyWithin(0, chunk.byteLength)
      filled -= chunk.byteLength
    }
  }
  yield* splitCheckpoint(buffer.subarray(0, filled))
}

/** Encodes the index block, which lists a checkpoint's chunks in order. Its digest identifies the checkpoint. */
export function encodeChunkIndex(chunks: readonly Chunk[]): Uint8Array {
  const index = Buffer.alloc(chunks.length * ENTRY_BYTES)
  for (const [i, { digest, bytes }] of chunks.entries()) {
    index.set(fromHex(digest), i * ENTRY_BYTES)
    index.writeUInt32BE(bytes, i * ENTRY_BYTES + 32)
  }
  return new Uint8Array(index)
}

/** Parses a checkpoint's index block. @throws AskeeError `compute/checkpoint` if it is malformed */
export function decodeChunkIndex(index: Uint8Array): Chunk[] {
  const { byteLength } = index
  if (byteLength === 0 || byteLength > MAX_CHUNK_INDEX_BYTES || byteLength % ENTRY_BYTES !== 0) {
    throw new AskeeError('compute/checkpoint', `${byteLength} bytes are not the index of a checkpoint`)
  }
  const view = new DataView(index.buffer, index.byteOffset, byteLength)
  return Array.from({ length: byteLength / ENTRY_BYTES }, (_, i) => ({
    digest: toHex(index.subarray(i * ENTRY_BYTES, i * ENTRY_BYTES + 32)) as Digest,
    bytes: view.getUint32(i * ENTRY_BYTES + 32),
  }))
}

export function totalBytes(chunks: readonly Chunk[]): number {
  return chunks.reduce((sum, { bytes }) => sum + bytes, 0)
}

/**
 * Reassembles a checkpoint from its chunks, reading one at a time.
 * @param read returns a chunk's bytes, verified against its digest, or undefined if it is missing
 * @throws AskeeError `compute/checkpoint` if a chunk is missing or has the wrong size
 */
export async function joinCheckpoint(
  chunks: readonly Chunk[],
  read: (chunk: Chunk) => Promise<Uint8Array | undefined>,
): Promise<Uint8Array> {
  const checkpoint = new Uint8Array(totalBytes(chunks))
  let offset = 0
  for (const chunk of chunks) {
    const bytes = await read(chunk)
    if (bytes?.byteLength !== chunk.bytes) {
      throw new AskeeError('compute/checkpoint', `chunk ${chunk.digest} is missing or damaged`)
    }
    checkpoint.set(bytes, offset)
    offset += chunk.bytes
  }
  return checkpoint
}

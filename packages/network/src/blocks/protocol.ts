import { promisify } from 'node:util'
import { constants, zstdCompress, zstdDecompress } from 'node:zlib'
import {
  AskeeError,
  type Digest,
  digestToBytes,
  type ProtocolLimits,
  type ProtocolName,
  toHex,
} from '@askee/core'
import { BLOCK_CHUNK_BYTES, CONCURRENT_CHUNKS_PER_PEER } from '../defaults.ts'

/**
 * The block transfer protocol of agents up to 0.4. A request is a 32-byte digest and a u32 offset. A response is the u32 size of
 * the whole block, then at most 1 MiB from that offset. A missing block and a forbidden block are both refused with
 * `mesh/not-found`, so the caller cannot distinguish them. A peer over its byte limit gets `mesh/rate-limited`.
 */
const BLOCK_PROTOCOL: ProtocolName = '/askee/block/1'
/** Limits of the block protocol. The limit on requests per second only stops floods; `BlockServer` limits bytes. */
const BLOCK_PROTOCOL_LIMITS: ProtocolLimits = {
  maxRequestBytes: 36,
  maxResponseBytes: BLOCK_CHUNK_BYTES + 4,
  ratePerSecond: 1000,
  burst: 4000,
  concurrency: 2 * CONCURRENT_CHUNKS_PER_PEER,
}

/** Like `BLOCK_PROTOCOL`, but each chunk is a Zstandard frame, which can be slightly larger than its content. */
const COMPRESSED_BLOCK_PROTOCOL: ProtocolName = '/askee/block/2'
const COMPRESSED_BLOCK_PROTOCOL_LIMITS: ProtocolLimits = {
  ...BLOCK_PROTOCOL_LIMITS,
  maxResponseBytes: BLOCK_CHUNK_BYTES + 8192,
}

export function getBlockProtocol(isCompressed: boolean): { name: ProtocolName; limits: ProtocolLimits } {
  return isCompressed
    ? { name: COMPRESSED_BLOCK_PROTOCOL, limits: COMPRESSED_BLOCK_PROTOCOL_LIMITS }
    : { name: BLOCK_PROTOCOL, limits: BLOCK_PROTOCOL_LIMITS }
}

/** Large output buffers save round trips through Node's thread pool. */
function bufferBytesFor(contentBytes: number): number {
  return Math.min(256 * 1024, contentBytes + 1024)
}

/**
 * Without the pledged size, both sides allocate a window of 2 MiB for the smallest piece. V8 counts that as external memory,
 * and answers every few dozen pieces with a full garbage collection.
 */
export function compressChunk(chunk: Uint8Array): Promise<Uint8Array> {
  const options = { chunkSize: bufferBytesFor(chunk.byteLength), pledgedSrcSize: chunk.byteLength }
  return promisify(zstdCompress)(chunk, options)
}

/** Decompresses a Zstandard frame. Returns undefined if the frame is invalid or its content exceeds `maxBytes`. */
export function decompressChunk(
  frame: Uint8Array,
  maxBytes = BLOCK_CHUNK_BYTES,
): Promise<Uint8Array | undefined> {
  const params = { [constants.ZSTD_d_windowLogMax]: 23 }
  const options = { chunkSize: bufferBytesFor(maxBytes), params, maxOutputLength: maxBytes }
  return promisify(zstdDecompress)(frame, options).catch(() => undefined)
}

export function encodeBlockRequest(digest: Digest, offset: number): Uint8Array {
  const body = new Uint8Array(36)
  body.set(digestToBytes(digest))
  new DataView(body.buffer).setUint32(32, offset)
  return body
}

/** Parses a request for a chunk of a block. @throws AskeeError `blocks/malformed` */
export function decodeBlockRequest(body: Uint8Array): { digest: Digest; offset: number } {
  if (body.byteLength !== 36) {
    throw new AskeeError('blocks/malformed', `expected 36 bytes, received ${body.byteLength}`)
  }
  const offset = new DataView(body.buffer, body.byteOffset + 32, 4).getUint32(0)
  return { digest: toHex(body.subarray(0, 32)) as Digest, offset }
}

export function encodeBlockResponse(total: number, chunk: Uint8Array): Uint8Array {
  const answer = new Uint8Array(4 + chunk.byteLength)
  new DataView(answer.buffer).setUint32(0, total)
  answer.set(chunk, 4)
  return answer
}

/** Returns undefined if the response is too short to be valid. */
export function decodeBlockResponse(answer: Uint8Array): { total: number; chunk: Uint8Array } | undefined {
  if (answer.byteLength < 4) return undefined
  const total = new DataView(answer.buffer, answer.byteOffset, 4).getUint32(0)
  return { total, chunk: answer.subarray(4) }
}

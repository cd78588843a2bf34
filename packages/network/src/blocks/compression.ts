import { promisify } from 'node:util'
import { constants, zstdCompress, zstdDecompress } from 'node:zlib'
import { BLOCK_CHUNK_BYTES } from '../defaults.ts'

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

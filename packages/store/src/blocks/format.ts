import type { FileHandle } from 'node:fs/promises'
import { type Digest, isDigest } from '@askee/core'
import type { ByteChunkStream } from './pieces.ts'

export interface BlockFormat {
  /** The file name of a block. Its first two characters name the subdirectory. */
  nameOf(digest: Digest): string
  /** Whether a file name belongs to this format. */
  owns(name: string): boolean
  /** The length of the block in a file of the given size, or undefined if no valid file has that size. */
  contentBytes(fileBytes: number): number | undefined
  /** The file size for a block of the given length. */
  fileBytes(contentBytes: number): number
  /**
   * Encodes a block of `length` bytes as file contents. Each yielded array of buffers is for one write, and valid until the next.
   * @param after a file to continue, and the number of bytes that `read` has yielded from it
   */
  encode(
    digest: Digest,
    length: number,
    pieces: ByteChunkStream,
    after?: { readonly file: FileHandle; readonly offset: number },
  ): AsyncIterable<Uint8Array[]>
  /**
   * Yields up to `length` bytes of the block from `offset` on. Each piece is valid until the next is requested.
   * @throws Error if a chunk fails authentication
   */
  read(file: FileHandle, digest: Digest, offset: number, length: number): AsyncIterable<Uint8Array>
}

/** How much is read or hashed per turn of the event loop: about a millisecond of work. */
export const READ_CHUNK_BYTES = 1024 * 1024

/** Stores a block unencrypted, in a file named by its digest. */
export const plaintextBlockFormat: BlockFormat = {
  nameOf: (digest) => digest,
  owns: isDigest,
  contentBytes: (fileBytes) => fileBytes,
  fileBytes: (bytes) => bytes,
  async *encode(_digest, _length, pieces) {
    for await (const piece of pieces) yield [piece]
  },
  async *read(file, _digest, offset, length) {
    const end = offset + length
    for (let at = offset; at < end;) {
      const piece = await readFully(file, new Uint8Array(Math.min(READ_CHUNK_BYTES, end - at)), at)
      if (piece.byteLength === 0) return
      yield piece
      at += piece.byteLength
    }
  },
}

/** Reads from `position` until `into` is full or the file ends, and returns the filled part. */
export async function readFully(file: FileHandle, into: Uint8Array, position: number): Promise<Uint8Array> {
  let length = 0
  while (length < into.byteLength) {
    const { bytesRead } = await file.read(into, length, into.byteLength - length, position + length)
    if (bytesRead === 0) break
    length += bytesRead
  }
  return into.subarray(0, length)
}

import { isDigest } from '@askee/core'
import { type BlockFormat, READ_CHUNK_BYTES, readFully } from './format.ts'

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
    for (let at = offset; at < offset + length; ) {
      const piece = await readFully(
        file,
        new Uint8Array(Math.min(READ_CHUNK_BYTES, offset + length - at)),
        at,
      )
      if (piece.byteLength === 0) return
      yield piece
      at += piece.byteLength
    }
  },
}

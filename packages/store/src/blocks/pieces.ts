import { createHash, type Hash } from 'node:crypto'
import { AskeeError, type Digest } from '@askee/core'

/** A byte stream, in chunks of any size. */
export type ByteChunkStream = Iterable<Uint8Array> | AsyncIterable<Uint8Array>

export interface HashedPrefix {
  readonly hash: Hash
  readonly offset: number
}

/**
 * Passes a stream through while verifying its length and digest.
 * @param prefix the hash and the length of the part that precedes the stream
 * @throws AskeeError `blocks/other-bytes` at the end, or as soon as it is too long
 */
export async function* verifyStream(
  digest: Digest,
  length: number,
  pieces: ByteChunkStream,
  prefix: HashedPrefix = { hash: createHash('sha256'), offset: 0 },
): AsyncGenerator<Uint8Array> {
  const { hash } = prefix
  let received = prefix.offset
  const mismatch = (what: string): AskeeError =>
    new AskeeError('blocks/other-bytes', `expected block ${digest} of ${length} bytes, received ${what}`)
  for await (const piece of pieces) {
    received += piece.byteLength
    if (received > length) throw mismatch('more')
    hash.update(piece)
    yield piece
  }
  if (received < length) throw mismatch(`${received}`)
  if (hash.digest('hex') !== digest) throw mismatch('other bytes')
}

/** Splits a stream into chunks of `size` bytes. The last may be shorter, and an empty stream gives one empty chunk. */
export async function* splitStream(pieces: ByteChunkStream, size: number): AsyncGenerator<Uint8Array> {
  let pending: Uint8Array[] = []
  let length = 0
  let isEmpty = true
  for await (const piece of pieces) {
    for (let at = 0; at < piece.byteLength;) {
      const part = piece.subarray(at, at + size - length)
      pending.push(part)
      length += part.byteLength
      at += part.byteLength
      if (length < size) continue
      yield pending.length === 1 ? part : Buffer.concat(pending)
      isEmpty = false
      pending = []
      length = 0
    }
  }
  if (length > 0 || isEmpty) yield Buffer.concat(pending)
}

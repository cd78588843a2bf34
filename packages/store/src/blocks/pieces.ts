import { createHash } from 'node:crypto'
import { AskeeError, type Digest } from '@askee/core'

/** A byte stream, in chunks of any size. */
export type ByteChunkStream = Iterable<Uint8Array> | AsyncIterable<Uint8Array>

/** Returns a function that copies successive chunks into `bytes`. */
export function createBufferAppender(bytes: Uint8Array): (piece: Uint8Array) => void {
  let at = 0
  return (piece) => {
    bytes.set(piece, at)
    at += piece.byteLength
  }
}

/**
 * Passes a stream through while verifying its length and digest.
 * @throws AskeeError `blocks/other-bytes` at the end, or as soon as it is too long
 */
export async function* verifyStream(
  digest: Digest,
  length: number,
  pieces: ByteChunkStream,
): AsyncGenerator<Uint8Array> {
  const hash = createHash('sha256')
  let received = 0
  const refuse = (what: string): never => {
    throw new AskeeError(
      'blocks/other-bytes',
      `expected block ${digest} of ${length} bytes, received ${what}`,
    )
  }
  for await (const piece of pieces) {
    received += piece.byteLength
    if (received > length) refuse('more')
    hash.update(piece)
    yield piece
  }
  if (received < length) refuse(`${received}`)
  if (hash.digest('hex') !== digest) refuse('other bytes')
}

/** Splits a stream into chunks of `size` bytes. The last may be shorter, and an empty stream gives one empty chunk. */
export async function* splitStream(pieces: ByteChunkStream, size: number): AsyncGenerator<Uint8Array> {
  let pending: Uint8Array[] = []
  let length = 0
  let isEmpty = true
  for await (const piece of pieces) {
    for (let at = 0; at < piece.byteLength; ) {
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

import { createHash } from 'node:crypto'
import { AskeeError, type Digest } from '@askee/core'
import { MIB } from '@askee/core/units'
import type { StoredBytes } from '@askee/requester'

export type { StoredBytes }
export type Chunks = AsyncIterable<Uint8Array> | Iterable<Uint8Array>

/** The error for a file that is no record, or whose structure is damaged. */
export function invalidRecord(text: string): AskeeError {
  return new AskeeError('record/invalid', text)
}

export function inMemory(bytes: Uint8Array): StoredBytes {
  return { size: bytes.byteLength, read: async (offset, length) => bytes.subarray(offset, offset + length) }
}

/** Caches the last window that was read, so that many small reads in a row cost one. */
export function buffered(source: StoredBytes, windowBytes = MIB): StoredBytes {
  let start = 0
  let window: Uint8Array = new Uint8Array()
  return {
    size: source.size,
    async read(offset, length) {
      const end = Math.min(source.size, offset + length)
      if (offset < start || end > start + window.byteLength) {
        window = await source.read(offset, Math.max(windowBytes, length))
        start = offset
      }
      return window.subarray(offset - start, end - start)
    },
  }
}

export async function* readChunks(
  source: StoredBytes,
  start = 0,
  length = source.size,
): AsyncGenerator<Uint8Array> {
  for (let at = start; at < start + length; at += MIB)
    yield await source.read(at, Math.min(MIB, start + length - at))
}

export async function digestOfChunks(chunks: Chunks): Promise<Digest> {
  const hash = createHash('sha256')
  for await (const chunk of chunks) hash.update(chunk)
  return hash.digest('hex') as Digest
}

/** Presents consecutive ranges of several sources as one. */
export function concatenated(
  ranges: readonly { source: StoredBytes; offset: number; length: number }[],
): StoredBytes {
  let size = 0
  const ends = ranges.map(({ length }) => {
    size += length
    return size
  })
  const findRange = (position: number): number => {
    let [low, high] = [0, ends.length]
    while (low < high) {
      const middle = (low + high) >>> 1
      if ((ends[middle] as number) > position) high = middle
      else low = middle + 1
    }
    return low
  }
  return {
    size,
    async read(position, wanted) {
      const stop = Math.min(size, position + wanted)
      const parts: Uint8Array[] = []
      for (let at = position, i = findRange(at); at < stop; i++) {
        const { source, offset, length } = ranges[i] as (typeof ranges)[number]
        const end = ends[i] as number
        parts.push(await source.read(offset + length - (end - at), Math.min(end, stop) - at))
        at = end
      }
      return parts.length === 1 ? (parts[0] as Uint8Array) : Buffer.concat(parts)
    },
  }
}

export function asBuffer(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)
}

/** Collects many short lines in few buffers, which take less memory than strings. */
export class TextBuffer {
  size = 0
  readonly #chunks: Buffer[] = []
  #pending = ''

  append(text: string): void {
    this.size += Buffer.byteLength(text)
    this.#pending += text
    if (this.#pending.length < 65_536) return
    this.#chunks.push(Buffer.from(this.#pending))
    this.#pending = ''
  }

  chunks(): Buffer[] {
    return [...this.#chunks, Buffer.from(this.#pending)]
  }
}

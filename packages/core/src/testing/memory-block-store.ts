import { digestOf } from '../adapters/hash.ts'
import { AskeeError } from '../errors.ts'
import type { Digest } from '../ids.ts'
import type { BlockStore } from '../ports/blocks.ts'

/**
 * Creates an in-memory block store that evicts the oldest unpinned block first.
 * @param maxBytes maximum total size
 */
export function createMemoryBlockStore(maxBytes = 256 * 1024 * 1024): BlockStore {
  const blocks = new Map<Digest, Uint8Array>()
  const pins = new Map<Digest, number>()
  const partials = new Map<Digest, { readonly length: number; readonly pieces: Uint8Array[] }>()
  let storedBytes = 0

  const drop = (digest: Digest): void => {
    storedBytes -= blocks.get(digest)?.byteLength ?? 0
    blocks.delete(digest)
    dropPartial(digest)
  }
  const dropPartial = (partial: Digest): void => {
    storedBytes -= partials.get(partial)?.length ?? 0
    partials.delete(partial)
  }
  const evict = (needed: number): void => {
    for (const digest of [...partials.keys(), ...blocks.keys()]) {
      if (storedBytes + needed <= maxBytes) return
      if (!pins.has(digest)) drop(digest)
    }
    if (storedBytes + needed > maxBytes) {
      const text = `expected room for ${needed} bytes within ${maxBytes}, ${storedBytes} are held`
      throw new AskeeError('blocks/full', text)
    }
  }

  const verified = (digest: Digest): Uint8Array | undefined => {
    const bytes = blocks.get(digest)
    if (bytes === undefined || digestOf(bytes) === digest) return bytes
    drop(digest)
    return undefined
  }

  const put: BlockStore['put'] = async (bytes) => {
    const digest = digestOf(bytes)
    if (!blocks.has(digest)) {
      evict(bytes.byteLength)
      blocks.set(digest, Uint8Array.from(bytes))
      storedBytes += bytes.byteLength
    }
    return digest
  }

  const receive: BlockStore['receive'] = async (digest, length, pieces) => {
    const parts: Uint8Array[] = []
    for await (const piece of pieces) parts.push(piece)
    const bytes = Buffer.concat(parts)
    if (bytes.byteLength !== length || digestOf(bytes) !== digest) {
      throw new AskeeError('blocks/other-bytes', `expected block ${digest} of ${length} bytes`)
    }
    await put(bytes)
  }

  return {
    has: async (digest) => blocks.has(digest),
    get: async (digest) => verified(digest),
    sizeOf: async (digest) => blocks.get(digest)?.byteLength,
    // Blocks in memory were verified when they were stored.
    readRange: async (digest, offset, length) => blocks.get(digest)?.slice(offset, offset + length),
    put,
    receive,
    async resume({ digest, length, partial, read }) {
      const before = partials.get(partial)
      const pieces = before?.length === length ? [...before.pieces] : []
      dropPartial(partial)
      evict(length)
      partials.set(partial, { length, pieces })
      storedBytes += length
      for await (const piece of read(pieces.reduce((sum, { byteLength }) => sum + byteLength, 0)))
        pieces.push(piece)
      dropPartial(partial)
      await receive(digest, length, pieces)
    },
    partialSizeOf: (partial) => partials.get(partial)?.length,
    remove: async (digest) => {
      if (!blocks.has(digest) && !partials.has(digest)) return 'absent'
      if (pins.has(digest)) return 'pinned'
      drop(digest)
      return 'removed'
    },
    removeAllBut: async (kept) => {
      const names = new Set(kept())
      const rest = [...blocks.keys(), ...partials.keys()].filter(
        (digest) => !names.has(digest) && !pins.has(digest),
      )
      rest.forEach(drop)
      return rest.length
    },
    pin: (digest) => {
      pins.set(digest, (pins.get(digest) ?? 0) + 1)
      let pinned = true
      return () => {
        if (!pinned) return
        pinned = false
        const left = (pins.get(digest) ?? 1) - 1
        if (left === 0) pins.delete(digest)
        else pins.set(digest, left)
      }
    },
    size: () => storedBytes,
    diskBytes: (bytes) => bytes,
  }
}

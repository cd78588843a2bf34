import { digestOf } from '../adapters/hash.ts'
import { concat } from '../bytes.ts'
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
  let storedBytes = 0

  const drop = (digest: Digest): void => {
    storedBytes -= blocks.get(digest)?.byteLength ?? 0
    blocks.delete(digest)
  }
  const evict = (needed: number): void => {
    for (const digest of [...blocks.keys()]) {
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

  return {
    has: async (digest) => blocks.has(digest),
    get: async (digest) => verified(digest),
    sizeOf: async (digest) => blocks.get(digest)?.byteLength,
    // Blocks in memory were verified when they were stored.
    readRange: async (digest, offset, length) => blocks.get(digest)?.slice(offset, offset + length),
    put,
    receive: async (digest, length, pieces) => {
      const parts: Uint8Array[] = []
      for await (const piece of pieces) parts.push(piece)
      const bytes = concat(...parts)
      if (bytes.byteLength !== length || digestOf(bytes) !== digest) {
        throw new AskeeError('blocks/other-bytes', `expected block ${digest} of ${length} bytes`)
      }
      await put(bytes)
    },
    remove: async (digest) => {
      if (!blocks.has(digest)) return 'absent'
      if (pins.has(digest)) return 'pinned'
      drop(digest)
      return 'removed'
    },
    removeAllBut: async (kept) => {
      const names = new Set(kept())
      const rest = [...blocks.keys()].filter((digest) => !names.has(digest) && !pins.has(digest))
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

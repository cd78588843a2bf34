import { BoundedMap, type Digest, getOrInsert } from '@askee/core'
import { KIB, SECOND } from '@askee/core/units'
import type { MeshParts } from '../parts.ts'

/** The block store decrypts this much for any smaller read. */
const SEGMENT_BYTES = 256 * KIB
const MAX_SEGMENTS = 128
const SEGMENT_LIFETIME = 5 * SECOND

/** Reads pieces of stored blocks. It briefly caches the segment around a small piece, because its neighbors are requested next. */
export class PieceReader {
  readonly #components: MeshParts<'blocks' | 'timers'>
  readonly #segments = new BoundedMap<string, Promise<Uint8Array | undefined>>(MAX_SEGMENTS)
  #cancelClear: (() => void) | undefined

  constructor(components: MeshParts<'blocks' | 'timers'>) {
    this.#components = components
  }

  async read(digest: Digest, offset: number, length: number, total: number): Promise<Uint8Array | undefined> {
    const { blocks, timers } = this.#components
    const skipped = offset % SEGMENT_BYTES
    const start = offset - skipped
    const isPart = length < Math.min(SEGMENT_BYTES, total - start) && skipped + length <= SEGMENT_BYTES
    if (!isPart) return blocks.readRange(digest, offset, length)
    this.#cancelClear ??= timers.after(SEGMENT_LIFETIME, () => this.clear())
    const key = `${digest}/${start}`
    const segment = await getOrInsert(this.#segments, key, () =>
      blocks.readRange(digest, start, SEGMENT_BYTES),
    )
    if (segment === undefined || skipped + length === segment.byteLength) this.#segments.delete(key)
    return segment?.subarray(skipped, skipped + length)
  }

  clear(): void {
    this.#cancelClear?.()
    this.#cancelClear = undefined
    this.#segments.clear()
  }
}

import { BoundedMap, type Digest } from '@askee/core'
import { SECOND } from '@askee/core/units'
import type { MeshParts } from '../parts.ts'
import { compressChunk } from './compression.ts'
import { FRAME_CONTENT_BYTES, MAX_COMPRESSION_RATIO, type PieceRequest } from './piece-protocol.ts'

const MAX_FRAMES = 64
const FRAME_LIFETIME = 10 * SECOND

/**
 * Compresses a block in large frames, and serves each frame in slices. A slow line needs small pieces, which would compress
 * poorly on their own. A slice is the same share of its frame as the requested range is of the frame's content.
 */
export class FrameSlicer {
  readonly #components: MeshParts<'blocks' | 'timers'>
  readonly #frames = new BoundedMap<string, Promise<Uint8Array | undefined>>(MAX_FRAMES)
  #cancelClear: (() => void) | undefined

  constructor(components: MeshParts<'blocks' | 'timers'>) {
    this.#components = components
  }

  /**
   * Returns undefined if the range must be sent as an ordinary piece.
   * @param charge is called with the size of the content before it is compressed, and may throw
   */
  async slice(
    { digest, offset, length }: Pick<PieceRequest, 'digest' | 'offset' | 'length'>,
    total: number,
    charge: (bytes: number) => void,
  ): Promise<Uint8Array | undefined> {
    const skipped = offset % FRAME_CONTENT_BYTES
    const start = offset - skipped
    const size = Math.min(FRAME_CONTENT_BYTES, total - start)
    if (length >= size || skipped + length > size) return undefined
    const key = `${digest}/${start}`
    if (!this.#frames.has(key)) {
      charge(size)
      this.#frames.set(key, this.#compress(digest, start, size))
      this.#cancelClear ??= this.#components.timers.after(FRAME_LIFETIME, () => this.clear())
    }
    const frame = await this.#frames.get(key)
    if (skipped + length === size) this.#frames.delete(key)
    const scale = (position: number): number => Math.floor((position * (frame?.byteLength ?? 0)) / size)
    return frame?.subarray(scale(skipped), scale(skipped + length))
  }

  clear(): void {
    this.#cancelClear?.()
    this.#cancelClear = undefined
    this.#frames.clear()
  }

  async #compress(digest: Digest, start: number, size: number): Promise<Uint8Array | undefined> {
    const content = await this.#components.blocks.readRange(digest, start, size)
    const frame = content && (await compressChunk(content))
    if (frame === undefined || frame.byteLength >= size) return undefined
    // The slices of a tiny frame would not measure the line.
    return frame.byteLength * MAX_COMPRESSION_RATIO >= size ? frame : undefined
  }
}

import { digestOf, utf8 } from '@askee/core'
import type { SharedImageReader } from '@askee/sandbox'

const MAX_BYTES = 256 * 1024 * 1024
const PIECE_BYTES = 256 * 1024

/**
 * Keeps what tasks have read of one image in memory, once it is opened twice in a row. Every call of a Python function reads its
 * whole snapshot, and decrypting that again takes longer than a short call.
 */
export class ResidentImage {
  #key: string | undefined
  /** Only the loaded pieces of `bytes` occupy memory. */
  #content: { readonly bytes: Uint8Array; readonly loaded: Set<number> } | undefined

  /** @param key identifies the image's content */
  open(key: string, stored: SharedImageReader): SharedImageReader {
    if (key !== this.#key) this.release()
    else if (stored.size <= MAX_BYTES)
      this.#content ??= { bytes: new Uint8Array(stored.size), loaded: new Set() }
    this.#key = key
    return {
      id: digestOf(utf8(key)),
      size: stored.size,
      read: async (offset, length) => {
        if (key !== this.#key || this.#content === undefined) return stored.read(offset, length)
        const { bytes, loaded } = this.#content
        const end = Math.min(stored.size, offset + length)
        for (let start = offset - (offset % PIECE_BYTES); start < end; start += PIECE_BYTES) {
          if (loaded.has(start)) continue
          bytes.set(await stored.read(start, PIECE_BYTES), start)
          loaded.add(start)
        }
        return bytes.subarray(offset, end)
      },
    }
  }

  release(): void {
    this.#key = undefined
    this.#content = undefined
  }
}

import { ByteWriter } from './writer.ts'

const MAX_CHUNK_BYTES = 4 * 1024 * 1024
const MAX_PREFIX_BYTES = 5

/** Collects function bodies in chunks. The code of a language runtime takes hundreds of megabytes, and is never copied. */
export class ChunkedWriter {
  /** Each chunk holds whole bodies, with their lengths. */
  readonly chunks: Uint8Array[] = []
  length = 0
  #last = new ByteWriter(0)
  #capacity = 0

  sized(body: Uint8Array): this {
    const needed = body.byteLength + MAX_PREFIX_BYTES
    if (this.#last.length + needed > this.#capacity) {
      this.#capacity = Math.max(needed, Math.min(MAX_CHUNK_BYTES, this.length))
      this.#last = new ByteWriter(this.#capacity)
      this.chunks.length++
    }
    const before = this.#last.length
    this.length += this.#last.sized(body).length - before
    this.chunks[this.chunks.length - 1] = this.#last.view()
    return this
  }
}

export function totalLength(parts: readonly Uint8Array[]): number {
  return parts.reduce((sum, { length }) => sum + length, 0)
}

/** @param scratch a whole buffer that may be overwritten. It holds the result if no part within it has to move toward its end */
export function joinParts(parts: readonly Uint8Array[], scratch?: Uint8Array): Uint8Array {
  if (parts.length === 1) return parts[0]!
  if (scratch !== undefined && canJoinWithin(parts, scratch)) {
    let length = 0
    for (const part of parts) {
      scratch.set(part, length)
      length += part.length
    }
    return scratch.subarray(0, length)
  }
  return parts.reduce((out, part) => out.bytes(part), new ByteWriter(totalLength(parts))).view()
}

function canJoinWithin(parts: readonly Uint8Array[], scratch: Uint8Array): boolean {
  let length = 0
  for (const part of parts) {
    if (part.buffer === scratch.buffer && part.byteOffset < scratch.byteOffset + length) return false
    length += part.length
  }
  return length <= scratch.length
}

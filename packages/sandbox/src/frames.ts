import { AskeeError, toHex } from '@askee/core'
import { MIN_SPOOLED_OUTPUT_BYTES } from './executor.ts'

/** Bytes before every payload: magic `AK`, version, type, u32 length (little endian). See FRAMES.md. */
const FRAME_HEADER_BYTES = 8
const FRAME_VERSION = 1
const MAGIC_0 = 0x41
const MAGIC_1 = 0x4b

export const FRAME_TYPES = {
  hello: 1,
  load: 2,
  input: 3,
  checkpoint: 4,
  go: 5,
  suspend: 6,
  progress: 7,
  log: 8,
  result: 9,
  fault: 10,
  read: 11,
  data: 12,
} as const

export type FrameName = keyof typeof FRAME_TYPES
/** Maps a protocol's frame names to their type numbers. */
export type FrameTypes<Name extends string> = { readonly [name in Name]: number }
/** The frames that are currently allowed, with the maximum payload size of each. */
export type FrameSizeLimits<Name extends string = FrameName> = { readonly [name in Name]?: number }

export interface Frame<Name extends string = FrameName> {
  readonly name: Name
  readonly payload: Uint8Array
  /** The length of the whole payload, if `payload` is only its next piece. */
  readonly totalBytes?: number
}

/** Initial size of a payload buffer. It grows as bytes arrive, because the length in the header is untrusted. */
const FIRST_BUFFER_BYTES = 64 * 1024
/** Growth factor of a payload buffer. It is large because growing copies the data, and unused pages cost nothing. */
const GROWTH = 32
/** Larger frames of these types are passed on in pieces, because they can take gigabytes. */
const MAX_WHOLE_BYTES: FrameSizeLimits<string> = { checkpoint: 1024 * 1024, result: MIN_SPOOLED_OUTPUT_BYTES }

/** Encodes the header of a FRAMES.md frame with `length` payload bytes. */
export function buildFrameHeader(name: FrameName, length: number): Uint8Array {
  return encodeNumericFrameHeader(FRAME_TYPES[name], length)
}

/** Encodes a frame header from a numeric type. */
export function encodeNumericFrameHeader(type: number, length: number): Uint8Array {
  const header = new Uint8Array(FRAME_HEADER_BYTES)
  header.set([MAGIC_0, MAGIC_1, FRAME_VERSION, type])
  new DataView(header.buffer).setUint32(4, length, true)
  return header
}

/**
 * Splits a byte stream into frames, buffering at most twice the allowed payload size. The caller can change the allowed frame
 * types after each frame, to enforce their order.
 */
export class FrameReader<Name extends string = FrameName> {
  #caps: FrameSizeLimits<Name>
  readonly #names: ReadonlyMap<number, Name>
  readonly #header = new Uint8Array(FRAME_HEADER_BYTES)
  #headerFilled = 0
  #name: Name | null = null
  #payload = new Uint8Array(0)
  #length = 0
  #filled = 0

  /** @param types must cover every frame in `caps`. Default: the types in FRAMES.md. */
  constructor(caps: FrameSizeLimits<Name>, types: FrameTypes<string> = FRAME_TYPES) {
    const named = Object.entries(types) as [Name, number][]
    this.#names = new Map(named.map(([name, type]) => [type, name]))
    this.#caps = caps
  }

  /** Sets which frames are allowed, starting with the next frame. */
  allow(caps: FrameSizeLimits<Name>): void {
    this.#caps = caps
  }

  /**
   * Adds `chunk` to the stream and yields each frame that is now complete. Frames are parsed one at a time, so the consumer can
   * call `allow` between them.
   * @throws AskeeError `sandbox/frame` on any violation of FRAMES.md; the reader is unusable afterwards
   */
  *push(chunk: Uint8Array): Generator<Frame<Name>, void, void> {
    let offset = 0
    while (offset < chunk.byteLength || this.#isComplete()) {
      if (this.#name !== null && this.#isComplete()) {
        const payload =
          this.#payload.byteLength === this.#length ? this.#payload : this.#payload.slice(0, this.#length)
        this.#headerFilled = 0
        this.#payload = new Uint8Array(0)
        yield { name: this.#name, payload }
        continue
      }
      if (this.#headerFilled < FRAME_HEADER_BYTES) {
        const part = chunk.subarray(offset, offset + FRAME_HEADER_BYTES - this.#headerFilled)
        this.#header.set(part, this.#headerFilled)
        this.#headerFilled += part.byteLength
        offset += part.byteLength
        if (this.#headerFilled === FRAME_HEADER_BYTES) this.#readHeader()
      } else {
        const part = chunk.subarray(offset, offset + this.#length - this.#filled)
        offset += part.byteLength
        if (this.#name !== null && this.#length > (MAX_WHOLE_BYTES[this.#name] ?? this.#length)) {
          this.#filled += part.byteLength
          if (this.#isComplete()) this.#headerFilled = 0
          yield { name: this.#name, payload: part, totalBytes: this.#length }
        } else this.#append(part)
      }
    }
  }

  #isComplete(): boolean {
    return this.#headerFilled === FRAME_HEADER_BYTES && this.#filled === this.#length
  }

  #readHeader(): void {
    const header = this.#header
    if (header[0] !== MAGIC_0 || header[1] !== MAGIC_1 || header[2] !== FRAME_VERSION) {
      throw violation(`expected magic 41 4b 01, received ${toHex(header.subarray(0, 3))}`)
    }
    const name = this.#names.get(header[3]!)
    const cap = name === undefined ? undefined : this.#caps[name]
    if (name === undefined || cap === undefined) {
      const allowed = Object.keys(this.#caps).join(', ')
      throw violation(`expected one of ${allowed}, received type ${header[3]} (${name ?? 'unknown'})`)
    }
    const length = new DataView(header.buffer).getUint32(4, true)
    if (length > cap)
      throw violation(`expected at most ${cap} bytes of ${name}, received a length of ${length}`)
    this.#name = name
    this.#length = length
    this.#filled = 0
    this.#payload = new Uint8Array(Math.min(length, FIRST_BUFFER_BYTES))
  }

  #append(part: Uint8Array): void {
    const needed = this.#filled + part.byteLength
    if (needed > this.#payload.byteLength) {
      const size = Math.min(this.#length, Math.max(needed, this.#payload.byteLength * GROWTH))
      const grown = new Uint8Array(size)
      grown.set(this.#payload.subarray(0, this.#filled))
      this.#payload = grown
    }
    this.#payload.set(part, this.#filled)
    this.#filled = needed
  }
}

function violation(text: string): AskeeError {
  return new AskeeError('sandbox/frame', `malformed frame: ${text}`)
}

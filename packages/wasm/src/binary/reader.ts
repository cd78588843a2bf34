import { refuseModule } from '../errors.ts'

const TEXT = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true })

/**
 * A strict reader for the WebAssembly binary format (specification, chapter 5). It rejects LEB128 numbers that are too
 * long or have invalid unused bits. Every failure is `wasm/malformed` with the byte offset.
 */
export class ByteReader {
  readonly bytes: Uint8Array
  pos: number
  /** Offset at which the input ends. Reading beyond it throws. */
  end: number

  constructor(bytes: Uint8Array, pos = 0, end = bytes.byteLength) {
    this.bytes = bytes
    this.pos = pos
    this.end = end
  }

  get atEnd(): boolean {
    return this.pos >= this.end
  }

  u8(): number {
    if (this.pos >= this.end) refuseModule('wasm/malformed', this.pos, 'unexpected end of section or body')
    return this.bytes[this.pos++] as number
  }

  u32(): number {
    const first = this.u8()
    if (first < 0x80) return first
    const start = this.pos - 1
    let value = first & 0x7f
    for (let shift = 7; shift < 28; shift += 7) {
      const byte = this.u8()
      value |= (byte & 0x7f) << shift
      if (byte < 0x80) return value >>> 0
    }
    const last = this.u8()
    if (last > 0x0f) refuseModule('wasm/malformed', start, 'LEB128 number does not fit u32')
    return (value | (last << 28)) >>> 0
  }

  s32(): number {
    const start = this.pos
    let value = 0
    for (let shift = 0; shift < 28; shift += 7) {
      const byte = this.u8()
      value |= (byte & 0x7f) << shift
      if (byte < 0x80) return (value << (25 - shift)) >> (25 - shift)
    }
    const last = this.u8()
    const high = last & 0xf8
    if (high !== 0 && high !== 0x78) refuseModule('wasm/malformed', start, 'LEB128 number does not fit s32')
    return value | (last << 28)
  }

  /** Validates and skips a signed 64-bit LEB128 number. The pass never needs its value. */
  skipS64(): void {
    const start = this.pos
    for (let index = 0; index < 9; index++) if (this.u8() < 0x80) return
    const last = this.u8()
    if (last !== 0 && last !== 0x7f) refuseModule('wasm/malformed', start, 'LEB128 number does not fit s64')
  }

  /** Reads the type index of a block, which is encoded as a signed 33-bit number and must not be negative. */
  blockTypeIndex(): number {
    const start = this.pos
    let value = 0
    for (let shift = 0; shift < 28; shift += 7) {
      const byte = this.u8()
      value |= (byte & 0x7f) << shift
      if (byte < 0x80) {
        if ((byte & 0x40) !== 0) refuseModule('wasm/malformed', start, 'negative block type')
        return value
      }
    }
    const last = this.u8()
    if (last > 0x0f) refuseModule('wasm/malformed', start, 'block type does not fit s33 or is negative')
    return (value | (last << 28)) >>> 0
  }

  skip(length: number): void {
    if (length > this.end - this.pos)
      refuseModule('wasm/malformed', this.pos, 'unexpected end of section or body')
    this.pos += length
  }

  /** Reads a vector's length. Rejects one above `limit` or above the remaining bytes, since each item takes at least a byte. */
  count(limit: number, what: string): number {
    const start = this.pos
    const count = this.u32()
    if (count > limit) refuseModule('wasm/too-large', start, `${count} ${what}, at most ${limit} allowed`)
    if (count > this.end - this.pos) refuseModule('wasm/malformed', start, `more ${what} than bytes`)
    return count
  }

  name(limit: number): string {
    const start = this.pos
    const length = this.u32()
    if (length > this.end - this.pos) refuseModule('wasm/malformed', start, 'name longer than its section')
    if (length > limit)
      refuseModule('wasm/too-large', start, `name of ${length} bytes, at most ${limit} allowed`)
    const bytes = this.bytes.subarray(this.pos, this.pos + length)
    this.pos += length
    try {
      return TEXT.decode(bytes)
    } catch {
      return refuseModule('wasm/malformed', start, 'name that is not UTF-8')
    }
  }
}

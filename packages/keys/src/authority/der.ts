/**
 * The DER (X.690) tags that revocation lists use. Askee encodes these lists itself, because the X.509 library cannot read a
 * list with more than a few thousand entries and takes minutes to write one.
 */
export const DER_TAGS = {
  boolean: 0x01,
  integer: 0x02,
  bitString: 0x03,
  octetString: 0x04,
  oid: 0x06,
  enumerated: 0x0a,
  utcTime: 0x17,
  generalizedTime: 0x18,
  sequence: 0x30,
  extensions: 0xa0,
} as const

/** A DER element: its tag, its content, and its complete encoding. */
export interface DerElement {
  readonly tag: number
  readonly content: Uint8Array
  readonly whole: Uint8Array
}

export function encodeDer(tag: number, ...parts: readonly Uint8Array[]): Buffer {
  const content = Buffer.concat(parts)
  const length = content.byteLength
  if (length < 0x80) return Buffer.concat([Buffer.of(tag, length), content])
  const digits = Buffer.alloc(4)
  digits.writeUInt32BE(length)
  const size = digits.subarray(digits.findIndex((byte) => byte !== 0))
  return Buffer.concat([Buffer.of(tag, 0x80 | size.byteLength), size, content])
}

/** Encodes an unsigned big-endian number as an INTEGER. */
export function encodeDerUnsigned(bytes: Uint8Array): Buffer {
  const from = bytes.findIndex((byte) => byte !== 0)
  const digits = from < 0 ? Buffer.of(0) : Buffer.from(bytes.subarray(from))
  return encodeDer(
    DER_TAGS.integer,
    (digits[0] as number) < 0x80 ? digits : Buffer.concat([Buffer.of(0), digits]),
  )
}

/** The bytes of an unsigned INTEGER, without leading zeros. Throws a RangeError if it is negative or empty. */
export function decodeDerUnsigned({ content }: DerElement): Uint8Array {
  if (content.byteLength === 0 || (content[0] as number) >= 0x80)
    throw new RangeError('not a positive number')
  const from = content.findIndex((byte) => byte !== 0)
  return content.subarray(from < 0 ? content.byteLength - 1 : from)
}

/** Encodes Unix milliseconds as a time to the second (RFC 5280, 4.1.2.5). */
export function encodeDerTime(at: number): Buffer {
  const digits = `${new Date(at).toISOString().replace(/[-:T]/g, '').slice(0, 14)}Z`
  if (digits < '2050') return encodeDer(DER_TAGS.utcTime, Buffer.from(digits.slice(2), 'latin1'))
  return encodeDer(DER_TAGS.generalizedTime, Buffer.from(digits, 'latin1'))
}

/** Decodes a time to Unix milliseconds. Throws a RangeError if it is invalid. */
export function decodeDerTime({ tag, content }: DerElement): number {
  const text = Buffer.from(content).toString('latin1')
  const digits = tag === DER_TAGS.utcTime ? `${text < '50' ? '20' : '19'}${text}` : text
  const [, date, month, day, hour, minute, second] =
    /^(\d{4})(\d\d)(\d\d)(\d\d)(\d\d)(\d\d)Z$/.exec(digits) ?? []
  const at = Date.parse(`${date}-${month}-${day}T${hour}:${minute}:${second}Z`)
  if ((tag === DER_TAGS.utcTime || tag === DER_TAGS.generalizedTime) && Number.isSafeInteger(at)) return at
  throw new RangeError('invalid time')
}

export class DerReader {
  readonly #bytes: Uint8Array
  #at = 0

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes
  }

  isAtEnd(): boolean {
    return this.#at === this.#bytes.byteLength
  }

  peek(): number | undefined {
    return this.#bytes[this.#at]
  }

  /** Reads the next element. Throws a RangeError if it is missing, is truncated or lacks the `expected` tag. */
  next(expected?: number): DerElement {
    const bytes = this.#bytes
    const start = this.#at
    const tag = bytes[start]
    if (tag === undefined || tag !== (expected ?? tag)) throw new RangeError('unexpected element')
    let length = bytes[start + 1] ?? 0
    let from = start + 2
    if (length >= 0x80) {
      const size = length & 0x7f
      if (size < 1 || size > 4 || from + size > bytes.byteLength) throw new RangeError('no length')
      length = Buffer.from(bytes.subarray(from, from + size)).readUIntBE(0, size)
      // X.690, 10.1 requires the shortest form, so that every value has one encoding.
      if (length < 0x80 || bytes[from] === 0) throw new RangeError('a length that is not minimally encoded')
      from += size
    }
    if (from + length > bytes.byteLength) throw new RangeError('cut off')
    this.#at = from + length
    return { tag, content: bytes.subarray(from, this.#at), whole: bytes.subarray(start, this.#at) }
  }

  /** Throws a RangeError unless all input was read. */
  end(): void {
    if (!this.isAtEnd()) throw new RangeError('trailing bytes')
  }
}

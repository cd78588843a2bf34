/** Writes a ZIP archive without compression, with ZIP64 fields where they are needed (PKWARE's APPNOTE 6.3). */
import { deflateRawSync, inflateRawSync } from 'node:zlib'
import type { Chunks } from '../bytes.ts'

export const SIGNATURES = {
  local: 0x04034b50,
  central: 0x02014b50,
  end: 0x06054b50,
  end64: 0x06064b50,
  locator64: 0x07064b50,
} as const
export const MAX_U32 = 0xffffffff
const VERSION = 45
/** The names are read as UTF-8 only if the archive was made on Unix, in some programs. */
const MADE_ON_UNIX = 0x0300 | VERSION
const UTF8_NAMES = 0x0800
const FILE_MODE = 0o100644 * 0x10000
/** With the attribute of MS-DOS for a folder. */
const FOLDER_MODE = 0o40755 * 0x10000 + 0x10
const HEADERS_PER_CHUNK = 500

type Field = readonly [bytes: 2 | 4 | 8, value: number]

function pack(fields: readonly Field[], ...tail: readonly Buffer[]): Buffer {
  const head = Buffer.allocUnsafe(fields.reduce((sum, [bytes]) => sum + bytes, 0))
  let at = 0
  for (const [bytes, value] of fields)
    at = bytes === 8 ? head.writeBigUInt64LE(BigInt(value), at) : head.writeUIntLE(value, at, bytes)
  return tail.length === 0 ? head : Buffer.concat([head, ...tail])
}

/** The extra field with those of the values that do not fit into their own fields. */
function zip64Extra(...values: readonly number[]): Buffer {
  const large = values.filter((value) => value >= MAX_U32).map((value): Field => [8, value])
  return pack(large.length === 0 ? [] : [[2, 1], [2, 8 * large.length], ...large])
}

export class ZipWriter {
  readonly #time: number
  readonly #date: number
  /** The central directory, compressed until its turn comes. */
  readonly #directory: Buffer[] = []
  #directoryBytes = 0
  #headers: Buffer[] = []
  #offset = 0
  #count = 0

  constructor(modified: Date) {
    const year = Math.min(127, Math.max(0, modified.getUTCFullYear() - 1980))
    this.#time = (modified.getUTCHours() << 11) | (modified.getUTCMinutes() << 5)
    this.#date = (year << 9) | ((modified.getUTCMonth() + 1) << 5) | modified.getUTCDate()
  }

  /** A path that ends with a slash is a folder. */
  async *entry(path: string, size: number, crc: number, content: Chunks): AsyncGenerator<Uint8Array> {
    const name = Buffer.from(path)
    const size32 = Math.min(size, MAX_U32)
    // biome-ignore format: the fields in the order of the specification
    const common: Field[] = [
      [2, VERSION], [2, UTF8_NAMES], [2, 0], [2, this.#time], [2, this.#date],
      [4, crc], [4, size32], [4, size32], [2, name.byteLength],
    ]
    const [localExtra, extra] = [zip64Extra(size, size), zip64Extra(size, size, this.#offset)]
    const local = pack([[4, SIGNATURES.local], ...common, [2, localExtra.byteLength]], name, localExtra)
    // biome-ignore format: the fields in the order of the specification
    const central: Field[] = [
      [4, SIGNATURES.central], [2, MADE_ON_UNIX], ...common, [2, extra.byteLength],
      [2, 0], [2, 0], [2, 0], [4, path.endsWith('/') ? FOLDER_MODE : FILE_MODE], [4, Math.min(this.#offset, MAX_U32)],
    ]
    // Small buffers would keep their whole pool from being freed.
    if (this.#headers.push(pack(central, name, extra)) === HEADERS_PER_CHUNK) this.#joinHeaders()
    this.#offset += local.byteLength + size
    this.#count++
    yield local
    yield* content
  }

  *end(): Generator<Uint8Array> {
    this.#joinHeaders()
    const [count, start, size] = [this.#count, this.#offset, this.#directoryBytes]
    for (const chunk of this.#directory) yield inflateRawSync(chunk)
    if (count >= 0xffff || start + size >= MAX_U32) {
      // biome-ignore format: the fields in the order of the specification
      yield pack([
        [4, SIGNATURES.end64], [8, 44], [2, MADE_ON_UNIX], [2, VERSION], [4, 0], [4, 0],
        [8, count], [8, count], [8, size], [8, start],
        [4, SIGNATURES.locator64], [4, 0], [8, start + size], [4, 1],
      ])
    }
    const count16 = Math.min(count, 0xffff)
    // biome-ignore format: the fields in the order of the specification
    yield pack([
      [4, SIGNATURES.end], [4, 0], [2, count16], [2, count16],
      [4, Math.min(size, MAX_U32)], [4, Math.min(start, MAX_U32)], [2, 0],
    ])
  }

  #joinHeaders(): void {
    const joined = Buffer.concat(this.#headers)
    this.#directoryBytes += joined.byteLength
    this.#directory.push(deflateRawSync(joined, { level: 1 }))
    this.#headers = []
  }
}

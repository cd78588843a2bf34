/**
 * Lists an untrusted ZIP archive. Its entries must follow each other without gaps, and both headers of each must
 * agree, so that every other program finds the same files in it.
 */
import type { AskeeError } from '@askee/core'
import { asBuffer, buffered, invalidRecord, type StoredBytes } from '../bytes.ts'
import { MAX_U32, SIGNATURES } from './writer.ts'

export interface ZipEntry {
  readonly path: string
  /** The position of its content. */
  readonly offset: number
  readonly size: number
  /** Whether it is compressed or encrypted, and so cannot be read in place. */
  readonly isPacked: boolean
}

const END_BYTES = 22
const HAS_DESCRIPTOR = 0x0008
const ENCRYPTED = 0x0001
const MAX_U16 = 0xffff
const ZIP64_FIELD = 0x0001
/** The extra field that gives an entry a second name. */
const UNICODE_PATH = 0x7075
const MAX_DESCRIPTOR_BYTES = 24

/** Matches a path that could lead out of its folder on some system, or that programs read in different ways. */
const UNSAFE_PATH = /(?:^|\/)[. ]*(?:\/|$)|^[a-z]:|[\\\0]/i

/** @param folder the folder in the archive that holds the record */
export function compressedArchive(folder = ''): AskeeError {
  const name = folder && ` ${JSON.stringify(folder.slice(0, -1).slice(0, 200))}`
  return invalidRecord(
    `the archive is compressed, unlike a record. Check its unpacked size, then unpack it and verify the folder${name}`,
  )
}

function check(condition: boolean): asserts condition {
  if (!condition) throw invalidRecord('the file is not a record, or is incomplete or damaged')
}

async function readExactly(source: StoredBytes, offset: number, length: number): Promise<Buffer> {
  check(offset >= 0 && offset + length <= source.size)
  return asBuffer(await source.read(offset, length))
}

async function findDirectory(file: StoredBytes): Promise<{ start: number; end: number; count: number }> {
  let end = file.size - END_BYTES
  const last = await readExactly(file, end, END_BYTES)
  check(last.readUInt32LE(0) === SIGNATURES.end && last.readUInt32LE(4) === 0 && last.readUInt16LE(20) === 0)
  let values = [last.readUInt16LE(8), last.readUInt16LE(10), last.readUInt32LE(12), last.readUInt32LE(16)]
  const large = end >= 76 ? await readExactly(file, end - 76, 76) : undefined
  if (large?.readUInt32LE(56) === SIGNATURES.locator64) {
    end -= 76
    check(large.readUInt32LE(0) === SIGNATURES.end64 && Number(large.readBigUInt64LE(64)) === end)
    const wide = [24, 32, 40, 48].map((at) => Number(large.readBigUInt64LE(at)))
    // Many programs use a narrow field unless it has overflowed, so it must not lead to another directory.
    check(values.every((value, i) => value === wide[i] || value === (i < 2 ? MAX_U16 : MAX_U32)))
    values = wide
  }
  const [countOnDisk, count = 0, size = 0, start = 0] = values
  check(start + size === end && countOnDisk === count)
  return { start, end, count }
}

/** Replaces each value that overflowed its field with the one in the ZIP64 extra field. */
function widen(extra: Buffer, values: readonly number[]): number[] {
  let wide: Buffer | undefined
  for (let at = 0; at + 4 <= extra.byteLength; at += 4 + extra.readUInt16LE(at + 2)) {
    check(extra.readUInt16LE(at) !== UNICODE_PATH)
    if (extra.readUInt16LE(at) !== ZIP64_FIELD) continue
    // Programs differ in which of two fields they use.
    check(wide === undefined)
    wide = extra.subarray(at + 4, at + 4 + extra.readUInt16LE(at + 2))
  }
  let next = 0
  return values.map((value) => {
    if (value !== MAX_U32) return value
    next += 8
    check(wide !== undefined && next <= wide.byteLength)
    return Number(wide.readBigUInt64LE(next - 8))
  })
}

/** Yields the files, without the folders. @throws AskeeError `record/invalid` */
export async function* listZipEntries(file: StoredBytes): AsyncGenerator<ZipEntry> {
  const { start, end, count } = await findDirectory(file)
  const [directory, contents] = [buffered(file), buffered(file, 16_384)]
  // The range in which the next entry must begin.
  let [earliest, latest] = [0, 0]
  let at = start
  for (let i = 0; i < count; i++) {
    const head = await readExactly(directory, at, 46)
    check(head.readUInt32LE(0) === SIGNATURES.central)
    const [nameBytes, extraBytes] = [head.readUInt16LE(28), head.readUInt16LE(30)]
    const rest = await readExactly(directory, at + 46, nameBytes + extraBytes)
    at += 46 + rest.byteLength + head.readUInt16LE(32)
    const name = rest.subarray(0, nameBytes)
    const fields = [24, 20, 42].map((field) => head.readUInt32LE(field))
    const [size = 0, storedSize = 0, position = 0] = widen(rest.subarray(nameBytes), fields)
    const method = head.readUInt16LE(10)
    const isPacked = method !== 0 || (head.readUInt16LE(8) & ENCRYPTED) !== 0
    check(isPacked || storedSize === size)
    const path = name.toString()
    if (UNSAFE_PATH.test(path.replace(/\/$/, '')))
      throw isPacked
        ? compressedArchive()
        : invalidRecord(`the path ${JSON.stringify(path.slice(0, 200))} is unsafe`)
    // A regular file or a folder, and no link.
    check(
      [0, 0o10, 0o04].includes(head.readUInt32LE(38) >>> 28) && position >= earliest && position <= latest,
    )

    const local = await readExactly(contents, position, 30 + nameBytes)
    check(local.readUInt32LE(0) === SIGNATURES.local && local.readUInt16LE(8) === method)
    check(local.readUInt16LE(26) === nameBytes && local.subarray(30).equals(name))
    const localExtra = await readExactly(contents, position + local.byteLength, local.readUInt16LE(28))
    const hasDescriptor = (local.readUInt16LE(6) & HAS_DESCRIPTOR) !== 0
    const localSizes = widen(localExtra, [local.readUInt32LE(22), local.readUInt32LE(18)])
    check(localSizes.every((one, i) => one === [size, storedSize][i] || (hasDescriptor && one === 0)))
    const offset = position + local.byteLength + localExtra.byteLength
    earliest = offset + storedSize
    latest = earliest + (hasDescriptor ? MAX_DESCRIPTOR_BYTES : 0)
    check(earliest <= start)
    if (path.endsWith('/')) check(size === 0)
    else yield { path, offset, size, isPacked }
  }
  check(at === end && start <= latest)
}

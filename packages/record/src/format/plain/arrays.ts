/** Reads the elements of NumPy's arrays. */
import { check, type Data, fieldsOf, node } from './data.ts'

const TYPE = /^([<>|])([biufcSUMm])([1-9]\d{0,8})(?:\[\d{0,9}[a-zA-Z]{1,2}\])?$/
const MAX_DIMENSIONS = 32

type Reader = (view: DataView, at: number, isLittle: boolean) => Data

const READERS = new Map<string, Reader>([
  ['b1', (view, at) => view.getUint8(at) !== 0],
  ['i1', (view, at) => BigInt(view.getInt8(at))],
  ['u1', (view, at) => BigInt(view.getUint8(at))],
  ['i2', (view, at, isLittle) => BigInt(view.getInt16(at, isLittle))],
  ['u2', (view, at, isLittle) => BigInt(view.getUint16(at, isLittle))],
  ['i4', (view, at, isLittle) => BigInt(view.getInt32(at, isLittle))],
  ['u4', (view, at, isLittle) => BigInt(view.getUint32(at, isLittle))],
  ['i8', (view, at, isLittle) => view.getBigInt64(at, isLittle)],
  ['u8', (view, at, isLittle) => view.getBigUint64(at, isLittle)],
  ['M8', (view, at, isLittle) => view.getBigInt64(at, isLittle)],
  ['m8', (view, at, isLittle) => view.getBigInt64(at, isLittle)],
  ['f2', (view, at, isLittle) => toHalfFloat(view.getUint16(at, isLittle))],
  ['f4', (view, at, isLittle) => view.getFloat32(at, isLittle)],
  ['f8', (view, at, isLittle) => view.getFloat64(at, isLittle)],
  ['c8', (view, at, isLittle) => node('complex', ...[0, 4].map((i) => view.getFloat32(at + i, isLittle)))],
  ['c16', (view, at, isLittle) => node('complex', ...[0, 8].map((i) => view.getFloat64(at + i, isLittle)))],
])

export interface Elements {
  readonly count: number
  at(index: number): Data
}

/** @throws MalformedData */
export function readShape(shape: Data | undefined, count: number): number[] {
  const fields = fieldsOf(shape, 'tuple')
  check(fields !== undefined && fields.length <= MAX_DIMENSIONS)
  const lengths = fields.map((length) => (typeof length === 'bigint' ? Number(length) : -1))
  check(lengths.every((length) => length >= 0) && lengths.reduce((a, b) => a * b, 1) === count)
  return lengths
}

/**
 * @param type as in `dtype.str`, such as `<f8`
 * @throws MalformedData
 */
export function readElements(type: Data | undefined, content: Data | undefined): Elements {
  const [, byteOrder, kind, digits] = (typeof type === 'string' && TYPE.exec(type)) || []
  check(kind !== undefined && Buffer.isBuffer(content))
  const size = Number(digits) * (kind === 'U' ? 4 : 1)
  check(content.byteLength % size === 0)
  const view = new DataView(content.buffer, content.byteOffset, content.byteLength)
  const read: Reader | undefined =
    kind === 'U'
      ? (_, at, isLittle) => readText(view, at, size, isLittle)
      : kind === 'S'
        ? (_, at) => withoutPadding(content.subarray(at, at + size))
        : READERS.get(kind + digits)
  check(read !== undefined)
  return { count: content.byteLength / size, at: (index) => read(view, index * size, byteOrder !== '>') }
}

function withoutPadding(bytes: Buffer): Buffer {
  return bytes.subarray(0, bytes.findLastIndex((byte) => byte !== 0) + 1)
}

function readText(view: DataView, start: number, size: number, isLittle: boolean): string {
  let end = start + size
  while (end > start && view.getUint32(end - 4) === 0) end -= 4
  let text = ''
  for (let at = start; at < end; at += 4) {
    const point = view.getUint32(at, isLittle)
    check(point <= 0x10ffff)
    text += String.fromCodePoint(point)
  }
  return text
}

function toHalfFloat(bits: number): number {
  const [sign, exponent, fraction] = [bits >> 15 ? -1 : 1, (bits >> 10) & 0x1f, bits & 0x3ff]
  if (exponent === 0x1f) return fraction === 0 ? sign * Number.POSITIVE_INFINITY : Number.NaN
  const significand = exponent === 0 ? 2 * fraction : 0x400 + fraction
  return (sign * significand * (1 << exponent)) / (1 << 25)
}

/** Reads the messages of the Python package's `_guest/codec.py` as far as JSON can show them. They come from untrusted volunteers. */
import { z } from 'zod'

/** A larger array is left out. */
const MAX_ELEMENTS = 4_000_000
const MAX_HEX_DIGITS = 100_000
/** Python writes these constants without quotes. */
const TEXT_OR_CONSTANT = /"[^"\\]*(?:\\.[^"\\]*)*"|NaN|-?Infinity/g

const lengthSchema = z.int().min(0)
const shapeSchema = z.array(lengthSchema).max(32)
const listSchema = z.array(z.unknown())

const ARRAY_READERS = new Map<string, (view: DataView, at: number, isLittle: boolean) => unknown>([
  ['b1', (view, at) => view.getUint8(at) !== 0],
  ['i1', (view, at) => view.getInt8(at)],
  ['u1', (view, at) => view.getUint8(at)],
  ['i2', (view, at, isLittle) => view.getInt16(at, isLittle)],
  ['u2', (view, at, isLittle) => view.getUint16(at, isLittle)],
  ['i4', (view, at, isLittle) => view.getInt32(at, isLittle)],
  ['u4', (view, at, isLittle) => view.getUint32(at, isLittle)],
  ['i8', (view, at, isLittle) => view.getBigInt64(at, isLittle)],
  ['u8', (view, at, isLittle) => view.getBigUint64(at, isLittle)],
  ['f4', (view, at, isLittle) => view.getFloat32(at, isLittle)],
  ['f8', (view, at, isLittle) => view.getFloat64(at, isLittle)],
])

/** A value of which only the type is shown. */
class Omitted {
  readonly type: string

  constructor(type: string) {
    this.type = type
  }
}

/**
 * Decodes a message. A sequence becomes an array, a mapping or an object a `Map`, and bytes a `Uint8Array`.
 * @returns the value, and whether it has lost more than its types
 * @throws Error if the message is malformed
 */
export function decodePythonValue(message: Uint8Array): { value: unknown; isPartial: boolean } {
  const bytes = Buffer.from(message.buffer, message.byteOffset, message.byteLength)
  let at = 8 + Number(bytes.readBigUInt64LE(0))
  const text = bytes
    .toString('utf8', 8, at)
    .replace(TEXT_OR_CONSTANT, (found) => (found.startsWith('"') ? found : `["float","${found}"]`))
  const root: unknown = JSON.parse(text, (_, value: unknown, context?: { source?: string }) =>
    /^-?\d{16,19}$/.test(context?.source ?? '') ? BigInt(context?.source ?? '') : value,
  )
  let isPartial = false
  const partly = (value: unknown): unknown => {
    isPartial = true
    return value
  }
  const take = (length: number): Uint8Array => {
    if (at + length > bytes.byteLength) throw new RangeError('a buffer is missing')
    at += length
    return bytes.subarray(at - length, at)
  }
  const decode = (node: unknown): unknown => {
    if (!Array.isArray(node)) return node
    const [tag, ...fields] = node.map(decode)
    const [first, second, third] = fields
    switch (tag) {
      case 'list':
      case 'tuple':
      case 'set':
      case 'frozenset':
      case 'complex':
        return fields
      case 'deque':
      case 'instance':
        return fields.slice(1)
      case 'dict':
      case 'bunch':
      case 'Counter':
      case 'OrderedDict':
        return new Map(fields.flatMap((key, i) => (i % 2 === 0 ? [[key, fields[i + 1]] as const] : [])))
      case 'namespace':
      case 'scalar':
      case 'matrix':
      case 'index':
      case 'date':
      case 'decimal':
      case 'uuid':
      case 'path':
        return first
      case 'defaultdict':
      case 'typed-list':
      case 'record':
      case 'object':
      case 'enum':
      case 'nullable':
      case 'structured':
        return second
      case 'datetime':
      case 'time':
        return second === null ? first : partly(first)
      case 'NA':
      case 'NaT':
        return null
      case 'float':
        return Number(first)
      case 'int':
        return readInteger(z.string().parse(first))
      case 'bytes':
      case 'bytearray':
        return take(lengthSchema.parse(first))
      case 'array':
        return readArray(z.string().parse(first), second, z.instanceof(Uint8Array).parse(third))
      case 'objects':
        return reshape(listSchema.parse(second), shapeSchema.parse(first))
      case 'series':
        return partly(new Map(Object.entries({ index: first, values: third })))
      case 'frame':
        return partly(
          new Map(fields.slice(3).map((column, i) => [Array.isArray(third) ? third[i] : i, column])),
        )
      default:
        return new Omitted(z.string().max(20).parse(tag))
    }
  }
  return { value: decode(root), isPartial }
}

/** Returns a decoded value as JSON, and whether a part that JSON cannot hold was replaced by its type, as in `"<bytes>"`. */
export function formatPythonValue(root: unknown): { text: string; isPartial: boolean } {
  let isPartial = false
  const format = (value: unknown): string => {
    if (Array.isArray(value)) return `[${value.map(format).join(', ')}]`
    if (value instanceof Map) {
      const keys = Array.from(value.keys(), formatKey)
      // A reader of JSON keeps only one of the keys 1 and "1".
      if (new Set(keys).size < keys.length) isPartial = true
      const pairs = Array.from(value.values(), (one, i) => `${keys[i]}: ${format(one)}`)
      return `{${pairs.join(', ')}}`
    }
    if (value instanceof Omitted || value instanceof Uint8Array) {
      isPartial = true
      return JSON.stringify(`<${value instanceof Omitted ? value.type : 'bytes'}>`)
    }
    if (typeof value === 'bigint') return String(value)
    if (Object.is(value, -0)) return '-0.0'
    return JSON.stringify(
      typeof value === 'number' && !Number.isFinite(value) ? String(value) : (value ?? null),
    )
  }
  const formatKey = (key: unknown): string => {
    // Each level of keys within keys would double the escapes.
    const isNested =
      key instanceof Map || (Array.isArray(key) && key.some((one) => one && typeof one === 'object'))
    const text = format(isNested ? new Omitted('key') : key)
    return text.startsWith('"') ? text : JSON.stringify(text)
  }
  return { text: format(root), isPartial }
}

function readInteger(digits: string): unknown {
  if (digits.length > MAX_HEX_DIGITS) return new Omitted('int')
  return digits.startsWith('-') ? -BigInt(digits.slice(1)) : BigInt(digits)
}

function readArray(dtype: string, shape: unknown, content: Uint8Array): unknown {
  const read = ARRAY_READERS.get(dtype.slice(1))
  const size = Number(dtype.slice(2))
  if (read === undefined || content.byteLength > size * MAX_ELEMENTS) return new Omitted('array')
  const view = new DataView(content.buffer, content.byteOffset, content.byteLength)
  const flat = Array.from({ length: content.byteLength / size }, (_, i) =>
    read(view, i * size, dtype[0] !== '>'),
  )
  return reshape(flat, shapeSchema.parse(shape))
}

function reshape(flat: readonly unknown[], shape: readonly number[]): unknown {
  if (shape.reduce((product, length) => product * length, 1) !== flat.length)
    throw new RangeError('the shape does not fit the data')
  if (flat.length === 0) return []
  if (flat.length * shape.length > MAX_ELEMENTS) return new Omitted('array')
  return shape.reduceRight<readonly unknown[]>(
    (cells, length) =>
      Array.from({ length: cells.length / length }, (_, i) => cells.slice(i * length, (i + 1) * length)),
    flat,
  )[0]
}

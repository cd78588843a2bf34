/** Reads a message of `_guest/codec.py`: the length of a JSON text, that text, and the binary buffers that it names. */
import { orUndefined } from '@askee/core'
import { check, type Data, MAX_DEPTH, MAX_ELEMENTS } from './data.ts'

const HEADER_BYTES = 8
const ATOM = /null|true|false|NaN|-?Infinity|-?\d{1,20}(\.\d{1,30})?(e[-+]\d{1,3})?/y
const CONSTANTS = new Map<string, Data>([
  ['null', null],
  ['true', true],
  ['false', false],
])

/** @throws MalformedData */
export function readMessage(message: Buffer): Data {
  check(message.byteLength >= HEADER_BYTES)
  let buffers = HEADER_BYTES + Number(message.readBigUInt64LE(0))
  check(buffers <= message.byteLength)
  const text = message.toString('utf8', HEADER_BYTES, buffers)
  let [at, elements] = [0, 0]

  function readString(): string {
    const start = at++
    while (at < text.length && text[at] !== '"') at += text[at] === '\\' ? 2 : 1
    const value: unknown = orUndefined(() => JSON.parse(text.slice(start, ++at)))
    check(typeof value === 'string')
    return value
  }

  /** `JSON.parse` would round large integers, refuse NaN, and confuse 1 with 1.0. */
  function readAtom(): Data {
    ATOM.lastIndex = at
    const [atom, fraction, exponent] = ATOM.exec(text) ?? []
    check(atom !== undefined)
    at += atom.length
    if (CONSTANTS.has(atom)) return CONSTANTS.get(atom) as Data
    return fraction || exponent || /[NI]/.test(atom) ? Number(atom) : BigInt(atom)
  }

  function takeBuffer(length: Data | undefined): Buffer {
    check(typeof length === 'bigint' && length >= 0 && buffers + Number(length) <= message.byteLength)
    const start = buffers
    buffers += Number(length)
    return message.subarray(start, buffers)
  }

  function read(depth: number): Data {
    check(depth <= MAX_DEPTH && ++elements <= MAX_ELEMENTS)
    if (text[at] !== '[') return text[at] === '"' ? readString() : readAtom()
    check(text[++at] === '"')
    const tag = readString()
    const fields: Data[] = []
    while (text[at] === ',') {
      at++
      fields.push(read(depth + 1))
    }
    check(text[at++] === ']' && /^[A-Za-z][A-Za-z-]{0,19}$/.test(tag))
    return tag === 'bytes' || tag === 'bytearray' ? takeBuffer(fields[0]) : { tag, fields }
  }

  const root = read(0)
  check(at === text.length)
  return root
}

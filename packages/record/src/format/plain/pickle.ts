/**
 * Reads pickles of protocol 4 as data. It imports and calls nothing: a reference to code becomes a node `global` with a module
 * and a name, and a call becomes a node `call` or `new` with the callable and its arguments.
 */
import { check, type Data, isNode, MAX_ELEMENTS, MalformedData, type Node, node, omitted } from './data.ts'

/** Longer integers have more digits than Python's `json` reads. */
export const MAX_INTEGER_BYTES = 1785

/**
 * Returns the value of each of the consecutive pickles, which share one memo.
 * @throws MalformedData
 */
export function readPickles(bytes: Buffer): Data[] {
  return new PickleReader(bytes).readAll()
}

class PickleReader {
  readonly #bytes: Buffer
  readonly #memo: Data[] = []
  readonly #stack: Data[] = []
  /** The stack's length at each open mark. */
  readonly #marks: number[] = []
  readonly #values: Data[] = []
  #at = 0

  constructor(bytes: Buffer) {
    this.#bytes = bytes
  }

  readAll(): Data[] {
    for (let steps = 0; this.#at < this.#bytes.byteLength; steps++) {
      check(steps < MAX_ELEMENTS)
      const value = this.#step(this.#unsigned(1))
      if (value !== undefined) this.#stack.push(value)
    }
    return this.#values
  }

  /** @returns the value to push, if any */
  // biome-ignore format: one line for each opcode, with its name in Python's pickletools
  #step(opcode: number): Data | undefined {
    switch (opcode) {
      case 0x80: return void this.#take(1) // PROTO
      case 0x95: return void this.#take(8) // FRAME
      case 0x2e: return void this.#values.push(this.#pop()) // STOP
      case 0x28: return void this.#marks.push(this.#stack.length) // MARK
      case 0x30: return void this.#pop() // POP
      case 0x31: return void this.#popToMark() // POP_MARK
      case 0x94: return void this.#memo.push(this.#top()) // MEMOIZE
      case 0x68: return this.#recall(this.#unsigned(1)) // BINGET
      case 0x6a: return this.#recall(this.#unsigned(4)) // LONG_BINGET
      case 0x4e: return null // NONE
      case 0x88: return true // NEWTRUE
      case 0x89: return false // NEWFALSE
      case 0x4b: return BigInt(this.#unsigned(1)) // BININT1
      case 0x4d: return BigInt(this.#unsigned(2)) // BININT2
      case 0x4a: return BigInt(this.#take(4).readInt32LE()) // BININT
      case 0x8a: return toInteger(this.#sized(1)) // LONG1
      case 0x8b: return toInteger(this.#sized(4)) // LONG4
      case 0x47: return this.#take(8).readDoubleBE() // BINFLOAT
      case 0x8c: return toText(this.#sized(1)) // SHORT_BINUNICODE
      case 0x58: return toText(this.#sized(4)) // BINUNICODE
      case 0x43: return this.#sized(1) // SHORT_BINBYTES
      case 0x42: return this.#sized(4) // BINBYTES
      case 0x29: return node('tuple') // EMPTY_TUPLE
      case 0x85: case 0x86: case 0x87: return { tag: 'tuple', fields: this.#popMany(opcode - 0x84) } // TUPLE1 to TUPLE3
      case 0x74: return { tag: 'tuple', fields: this.#popToMark() } // TUPLE
      case 0x91: return { tag: 'frozenset', fields: this.#popToMark() } // FROZENSET
      case 0x5d: return node('list') // EMPTY_LIST
      case 0x7d: return node('dict') // EMPTY_DICT
      case 0x8f: return node('set') // EMPTY_SET
      case 0x61: return this.#add(this.#popMany(1)) // APPEND
      case 0x73: return this.#add(this.#popMany(2)) // SETITEM
      case 0x65: case 0x75: case 0x90: return this.#add(this.#popToMark()) // APPENDS, SETITEMS, ADDITEMS
      case 0x93: return { tag: 'global', fields: this.#popMany(2) } // STACK_GLOBAL
      case 0x52: return this.#call() // REDUCE
      case 0x81: return { tag: 'new', fields: this.#popMany(2) } // NEWOBJ
      case 0x92: return { tag: 'new', fields: this.#popMany(3) } // NEWOBJ_EX
      case 0x62: return this.#build() // BUILD
      default: throw new MalformedData()
    }
  }

  #take(length: number): Buffer {
    check(this.#at + length <= this.#bytes.byteLength)
    this.#at += length
    return this.#bytes.subarray(this.#at - length, this.#at)
  }

  #unsigned(width: number): number {
    check(this.#at + width <= this.#bytes.byteLength)
    this.#at += width
    return this.#bytes.readUIntLE(this.#at - width, width)
  }

  #sized(width: number): Buffer {
    return this.#take(this.#unsigned(width))
  }

  #recall(index: number): Data {
    check(index < this.#memo.length)
    return this.#memo[index] as Data
  }

  #top(): Data {
    check(this.#stack.length > 0)
    return this.#stack.at(-1) as Data
  }

  #topNode(): Node {
    const top = this.#top()
    check(isNode(top))
    return top
  }

  #pop(): Data {
    return this.#popMany(1)[0] as Data
  }

  #popMany(count: number): Data[] {
    check(count >= 0 && count <= this.#stack.length)
    return this.#stack.splice(this.#stack.length - count)
  }

  #popToMark(): Data[] {
    const mark = this.#marks.pop()
    check(mark !== undefined)
    return this.#popMany(this.#stack.length - mark)
  }

  #add(elements: readonly Data[]): undefined {
    const target = this.#topNode()
    const isObject = target.tag === 'call' || target.tag === 'new'
    check(isObject || ['list', 'dict', 'set'].includes(target.tag))
    if (isObject) target.added ??= []
    for (const element of elements) (target.added ?? target.fields).push(element)
  }

  #build(): undefined {
    const state = this.#pop()
    this.#topNode().state = state
  }

  #call(): Node {
    const fields = this.#popMany(2)
    const [, args] = fields
    const [target, state] = isNode(args) ? args.fields : []
    // An object with its own function for setting the state is followed by a call of that function, whose result is dropped.
    const setsState = this.#bytes[this.#at] === 0x30 && isNode(target) && target === this.#stack.at(-1)
    if (setsState) target.state = state ?? null
    return { tag: 'call', fields }
  }
}

function toInteger(littleEndian: Buffer): Data {
  if (littleEndian.byteLength > MAX_INTEGER_BYTES) return omitted('int')
  const digits = Buffer.from(littleEndian).reverse().toString('hex')
  return BigInt.asIntN(8 * littleEndian.byteLength, BigInt(`0x0${digits}`))
}

/** A text with a lone surrogate is not valid UTF-8. */
function toText(bytes: Buffer): Data {
  const text = bytes.toString()
  return text.includes('\ufffd') && !Buffer.from(text).equals(bytes) ? omitted('str') : text
}

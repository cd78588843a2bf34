import { AskeeError } from '@askee/core'
import {
  FUEL_COUNTER_EXPORT,
  FUEL_RESERVE_EXPORT,
  STACK_BUDGET_EXPORT,
  STATE_GETTER_EXPORT,
  STATE_SETTER_EXPORT,
  STATE_WORD_COUNT_EXPORT,
} from '@askee/wasm'

/** The properties of an instrumented module that the executor needs before running it. */
export interface ModuleMetadata {
  readonly entry: 'run' | 'step'
  /** Initial size of the linear memory that the module declares, in bytes. */
  readonly minimumMemoryBytes: number
  readonly maximumMemoryBytes: number
  /** Number of 64-bit words in the saved state, excluding memory, output and fuel. 0 if the task is not stepwise. */
  readonly stateWords: number
  /** Maximum number of additional 64-bit words for the saved call frames of a resumable task. */
  readonly frameWords: number
}

const PAGE_BYTES = 65_536
const HOST_FUNCTIONS = ['input_size', 'input_read', 'shared_read', 'output_write', 'log']
/** Limit on the 64-bit words that hold a module's saved globals. No module that passes admission reaches it. */
const MAX_STATE_WORDS = 65_536
const VALUE_TYPES = { i32: 0x7f, i64: 0x7e }
/** Kinds of imports and exports. */
const [FUNCTION, MEMORY, GLOBAL] = [0, 2, 3]

interface GlobalEntry {
  readonly type: number
  readonly mutable: boolean
  /** The global's initial value if it is a plain `i32.const`, otherwise null. */
  readonly initial: number | null
}

interface Sections {
  readonly globals: GlobalEntry[]
  readonly exports: Map<string, { kind: number; index: number }>
  /** Sizes in pages. The second memory holds the saved call stack of a resumable task. */
  memories: { minimum: number; maximum: number | null }[]
  hasStart: boolean
}

/**
 * Parses enough of an instrumented module to enforce limits and save its state. The module has already passed
 * admission, and the engine validates the rest.
 * @throws AskeeError `sandbox/module` if the module is not the output of `instrument` from @askee/wasm
 */
export function readModuleMetadata(module: Uint8Array): ModuleMetadata {
  const { globals, exports, memories, hasStart } = readSections(module)
  const hasFunction = (name: string): boolean => exports.get(name)?.kind === FUNCTION
  const globalOf = (name: string): GlobalEntry | undefined => {
    const item = exports.get(name)
    return item?.kind === GLOBAL ? globals[item.index] : undefined
  }
  const expectCounter = (name: string, type: keyof typeof VALUE_TYPES): void => {
    const global = globalOf(name)
    if (global?.type !== VALUE_TYPES[type] || !global.mutable)
      throw refused(`expected an exported mutable global "${name}" of type ${type}`)
  }

  const [memory, frames] = memories
  const exported = exports.get('memory')
  const isExported = exported?.kind === MEMORY && exported.index === 0
  if (!memory || !isExported || memories.length !== (exports.has(FUEL_RESERVE_EXPORT) ? 2 : 1))
    throw refused('expected one memory, exported as "memory"')
  if (memory.maximum === null) throw refused('expected a memory with a declared maximum')
  if (hasStart) throw refused('expected no start section: it would run before its fuel is set')
  expectCounter(FUEL_COUNTER_EXPORT, 'i64')
  expectCounter(STACK_BUDGET_EXPORT, 'i32')
  const hasStep = hasFunction('step')
  if (hasFunction('run') === hasStep) throw refused('expected exactly one of the functions "run" and "step"')
  const stateWords = hasStep ? (globalOf(STATE_WORD_COUNT_EXPORT)?.initial ?? null) : 0
  const hasAccess = !hasStep || (hasFunction(STATE_GETTER_EXPORT) && hasFunction(STATE_SETTER_EXPORT))
  if (stateWords === null || stateWords > MAX_STATE_WORDS || !hasAccess) {
    const names = `${STATE_WORD_COUNT_EXPORT}, ${STATE_GETTER_EXPORT} and ${STATE_SETTER_EXPORT}`
    throw refused(`expected ${names} in a module with "step"`)
  }
  return {
    entry: hasStep ? 'step' : 'run',
    minimumMemoryBytes: memory.minimum * PAGE_BYTES,
    maximumMemoryBytes: memory.maximum * PAGE_BYTES,
    stateWords,
    frameWords: ((frames?.minimum ?? 0) * PAGE_BYTES) / 8,
  }
}

function readSections(module: Uint8Array): Sections {
  const reader = new Reader(module, 0, module.byteLength)
  if (reader.u32() !== 0x6d736100 || reader.u32() !== 1) throw refused('expected WebAssembly version 1')
  const sections: Sections = { globals: [], exports: new Map(), memories: [], hasStart: false }
  while (!reader.atEnd()) {
    const id = reader.byte()
    const body = reader.slice(reader.leb())
    if (id === 2) body.each(checkImport)
    else if (id === 5) {
      sections.memories = []
      body.each(() => sections.memories.push(readMemory(body)))
    } else if (id === 6) body.each(() => sections.globals.push(readGlobal(body)))
    else if (id === 7)
      body.each(() => sections.exports.set(body.name(), { kind: body.byte(), index: body.leb() }))
    else if (id === 8) sections.hasStart = true
  }
  return sections
}

function checkImport(reader: Reader): void {
  const [from, name, kind] = [reader.name(), reader.name(), reader.byte()]
  if (from !== 'askee' || kind !== FUNCTION || !HOST_FUNCTIONS.includes(name))
    throw refused(`expected imports of ${HOST_FUNCTIONS.join(', ')} only, received ${from}.${name}`)
  reader.leb()
}

function readMemory(reader: Reader): Sections['memories'][number] {
  const flags = reader.byte()
  if (flags > 1) throw refused(`expected an unshared 32-bit memory, received flags ${flags}`)
  return { minimum: reader.leb(), maximum: flags === 1 ? reader.leb() : null }
}

function readGlobal(reader: Reader): GlobalEntry {
  return { type: reader.byte(), mutable: reader.byte() === 1, initial: reader.constantExpression() }
}

/** Reads a module's bytes sequentially, from `offset` to `end`. */
class Reader {
  readonly #bytes: Uint8Array
  #offset: number
  readonly #end: number

  constructor(bytes: Uint8Array, offset: number, end: number) {
    this.#bytes = bytes
    this.#offset = offset
    this.#end = end
  }

  atEnd(): boolean {
    return this.#offset >= this.#end
  }

  byte(): number {
    if (this.#offset >= this.#end) throw refused(`ends too early, at byte ${this.#offset}`)
    return this.#bytes[this.#offset++]!
  }

  u32(): number {
    return (this.byte() | (this.byte() << 8) | (this.byte() << 16) | (this.byte() << 24)) >>> 0
  }

  /** Reads a LEB128 integer of at most 32 bits. A negative one is returned as infinity. */
  leb(sign: 'signed' | 'unsigned' = 'unsigned'): number {
    let value = 0
    for (let shift = 0; shift < 35; shift += 7) {
      const byte = this.byte()
      value += (byte & 0x7f) * 2 ** shift
      if (byte < 0x80) return sign === 'signed' && byte >= 0x40 ? Number.POSITIVE_INFINITY : value
    }
    throw refused(`has an overlong number at byte ${this.#offset}`)
  }

  slice(length: number): Reader {
    const start = this.#offset
    if (length > this.#end - start) throw refused(`has a section past its end at byte ${start}`)
    this.#offset += length
    return new Reader(this.#bytes, start, start + length)
  }

  /** Reads the length of a vector, and calls `read` for each of its entries. */
  each(read: (reader: Reader) => void): void {
    for (let count = this.leb(); count > 0; count--) read(this)
  }

  name(): string {
    const text = this.slice(this.leb())
    return new TextDecoder().decode(this.#bytes.subarray(text.#offset, text.#end))
  }

  /**
   * Skips a constant expression and its `end` opcode.
   * @returns the value of the expression's first `i32.const`, or null if there is none. A negative value is returned as infinity.
   */
  constantExpression(): number | null {
    let constant: number | null = null
    for (;;) {
      const opcode = this.byte()
      if (opcode === 0x0b) return constant
      if (opcode === 0x41) constant ??= this.leb('signed')
      else if (opcode === 0x42 || opcode === 0x23 || opcode === 0xd2) this.#skipLeb()
      else if (opcode === 0x43) this.slice(4)
      else if (opcode === 0x44) this.slice(8)
      else if (opcode === 0xd0) this.byte()
      else if (opcode === 0xfd && this.leb() === 0x0c) this.slice(16)
      else if ((opcode < 0x6a || opcode > 0x6c) && (opcode < 0x7c || opcode > 0x7e)) {
        throw refused(`has opcode ${opcode} in a constant expression`)
      }
    }
  }

  #skipLeb(): void {
    while (this.byte() >= 0x80);
  }
}

function refused(text: string): AskeeError {
  return new AskeeError('sandbox/module', `not an instrumented module: ${text}`)
}

import { ByteWriter } from '../binary/writer.ts'

/** Instruction bytes, in lists that may be nested. */
export type Code = readonly (number | Code)[]

export const type = { i32: 0x7f, i64: 0x7e, f32: 0x7d, f64: 0x7c, v128: 0x7b } as const

export function flattenCode(code: Code, out: number[] = []): number[] {
  for (const part of code) {
    if (typeof part === 'number') out.push(part)
    else flattenCode(part, out)
  }
  return out
}

/** Encodes a number as unsigned LEB128. */
export function u32(value: number): number[] {
  return [...new ByteWriter(8).u32(value).view()]
}

/** Encodes an `i32.const` instruction. */
export function i32(value: number): number[] {
  return [0x41, ...new ByteWriter(8).s32(value).view()]
}

/** Encodes an `i64.const` instruction. */
export function i64(value: bigint): number[] {
  return [0x42, ...new ByteWriter(16).s64(value).view()]
}

/** Encodes an `f32.const` instruction from the float's bit pattern. */
export function f32Bits(bits: number): number[] {
  return [0x43, bits & 255, (bits >>> 8) & 255, (bits >>> 16) & 255, bits >>> 24]
}

/** Encodes an `f64.const` instruction from the float's bit pattern. */
export function f64Bits(bits: bigint): number[] {
  const bytes = new Uint8Array(8)
  new DataView(bytes.buffer).setBigUint64(0, bits, true)
  return [0x44, ...bytes]
}

export const get = (local: number): number[] => [0x20, ...u32(local)]
export const set = (local: number): number[] => [0x21, ...u32(local)]
export const tee = (local: number): number[] => [0x22, ...u32(local)]
export const globalGet = (index: number): number[] => [0x23, ...u32(index)]
export const globalSet = (index: number): number[] => [0x24, ...u32(index)]
export const call = (index: number): number[] => [0x10, ...u32(index)]

/** Encodes valid and invalid modules for tests, without validation. Add imports before functions. */
export class ModuleBuilder {
  readonly #typeKeys: string[] = []
  readonly #types: number[][] = []
  readonly #imports: number[][] = []
  readonly #functions: number[][] = []
  readonly #bodies: number[][] = []
  readonly #globals: number[][] = []
  readonly #exports: number[][] = []
  readonly #elements: number[][] = []
  readonly #data: number[][] = []
  #importedFunctions = 0
  #table: number[] | null = null
  #memory: number[] | null = null
  #start: number | null = null
  #dataCount = false

  type(params: readonly number[], results: readonly number[]): number {
    const bytes = [0x60, ...u32(params.length), ...params, ...u32(results.length), ...results]
    const found = this.#typeKeys.indexOf(bytes.join())
    if (found >= 0) return found
    this.#typeKeys.push(bytes.join())
    return this.#types.push(bytes) - 1
  }

  importFunction(
    module: string,
    name: string,
    params: readonly number[],
    results: readonly number[],
  ): number {
    this.importRaw(module, name, [0, u32(this.type(params, results))])
    return this.#importedFunctions++
  }

  /** Adds an import from its raw kind byte and description. */
  importRaw(module: string, name: string, description: Code): this {
    const bytes = new ByteWriter(64).name(module).name(name)
    this.#imports.push([...bytes.view(), ...flattenCode(description)])
    return this
  }

  /** Adds a function and appends the final `end`. `locals` has one type per local. */
  func(params: readonly number[], results: readonly number[], locals: readonly number[], code: Code): number {
    const index = this.#importedFunctions + this.#functions.push(u32(this.type(params, results))) - 1
    this.body(index, locals, code)
    return index
  }

  /** Replaces the locals and code of a function that `func` has added. */
  body(index: number, locals: readonly number[], code: Code): this {
    const declared = locals.map((local) => [1, local])
    const body = flattenCode([u32(locals.length), declared, code, 0x0b])
    this.#bodies[index - this.#importedFunctions] = [...u32(body.length), ...body]
    return this
  }

  memory(min: number, max: number | null): this {
    return this.memoryRaw(max === null ? [0, u32(min)] : [1, u32(min), u32(max)])
  }

  /** Adds a memory from raw limit bytes, for testing invalid memories. */
  memoryRaw(bytes: Code): this {
    this.#memory = flattenCode(bytes)
    return this
  }

  table(min: number, max: number | null = null): this {
    return this.tableRaw(max === null ? [0x70, 0, u32(min)] : [0x70, 1, u32(min), u32(max)])
  }

  tableRaw(bytes: Code): this {
    this.#table = flattenCode(bytes)
    return this
  }

  global(valueType: number, mutable: 'mutable' | 'constant', init: Code): number {
    return this.#globals.push(flattenCode([valueType, mutable === 'mutable' ? 1 : 0, init, 0x0b])) - 1
  }

  exportFunction(name: string, index: number): this {
    return this.exportRaw(name, 0, index)
  }

  exportMemory(name = 'memory'): this {
    return this.exportRaw(name, 2, 0)
  }

  exportGlobal(name: string, index: number): this {
    return this.exportRaw(name, 3, index)
  }

  exportRaw(name: string, kind: number, index: number): this {
    this.#exports.push([...new ByteWriter(64).name(name).u8(kind).u32(index).view()])
    return this
  }

  start(index: number): this {
    this.#start = index
    return this
  }

  /** Adds an active element segment at a constant offset. */
  elements(at: number, functions: readonly number[]): this {
    return this.elementsRaw([0, i32(at), 0x0b, u32(functions.length), functions.map(u32)])
  }

  elementsRaw(bytes: Code): this {
    this.#elements.push(flattenCode(bytes))
    return this
  }

  data(at: number, bytes: readonly number[]): this {
    return this.dataRaw([0, i32(at), 0x0b, u32(bytes.length), bytes])
  }

  /** Adds a passive data segment, and the data count section that it requires. */
  passiveData(bytes: readonly number[]): this {
    this.#dataCount = true
    return this.dataRaw([1, u32(bytes.length), bytes])
  }

  dataRaw(bytes: Code): this {
    this.#data.push(flattenCode(bytes))
    return this
  }

  bytes(): Uint8Array {
    const out = new ByteWriter().bytes([0, 0x61, 0x73, 0x6d, 1, 0, 0, 0])
    const vector = (id: number, entries: readonly (readonly number[])[]): void => {
      if (entries.length === 0) return
      const content = new ByteWriter().u32(entries.length)
      for (const entry of entries) content.bytes(entry)
      out.section(id, content.view())
    }
    vector(1, this.#types)
    vector(2, this.#imports)
    vector(3, this.#functions)
    vector(4, this.#table === null ? [] : [this.#table])
    vector(5, this.#memory === null ? [] : [this.#memory])
    vector(6, this.#globals)
    vector(7, this.#exports)
    if (this.#start !== null) out.section(8, Uint8Array.from(u32(this.#start)))
    vector(9, this.#elements)
    if (this.#dataCount) out.section(12, Uint8Array.from(u32(this.#data.length)))
    vector(10, this.#bodies)
    vector(11, this.#data)
    return out.view().slice()
  }
}

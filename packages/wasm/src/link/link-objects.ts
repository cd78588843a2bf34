/** Links relocatable objects into a finished module, whose functions they find through its name section. */
import { signatureKey } from '../module/model.ts'
import { iterateFunctionNames } from '../module/names.ts'
import { GrowingModule } from './growing-module.ts'
import {
  type ObjectFile,
  type ObjectSymbol,
  RELOCATION_KIND,
  type Relocation,
  readObjectFile,
  SYMBOL_KIND,
} from './object-file.ts'

const [WRAP, REAL] = ['__wrap_', '__real_']
/** The only global and the only table that an object may import. Both have the index 0 in a program that wasm-ld has linked. */
const SHARED_IMPORTS = ['__stack_pointer', '__indirect_function_table']

export interface ObjectLinkOptions {
  /** The name of a function of the program. If static functions share a name, the one after this function is meant. */
  readonly preferAfter: string
}

/** Returns the index of the program's function with this name and signature. */
type FunctionFinder = (name: string, signature: string) => number

/**
 * Appends the objects' functions and data to `program`. An object may use those of the others, and the program's functions. As
 * with `ld --wrap`, its function `__wrap_f` replaces the program's `f`, which remains callable as `__real_f`.
 * @throws Error if a symbol is missing, ambiguous or of another signature, or if an object has constructors or exceptions
 */
export function withLinkedObjects(
  program: Uint8Array,
  objects: readonly Uint8Array[],
  { preferAfter }: ObjectLinkOptions,
): Uint8Array {
  const module = new GrowingModule(program)
  const linker = new Linker(module, createFunctionFinder(program, module, preferAfter))
  const files = objects.map(readObjectFile)
  for (const file of files) linker.define(file)
  for (const file of files) for (const relocation of file.relocations) linker.relocate(file, relocation)
  return module.encode()
}

function createFunctionFinder(
  program: Uint8Array,
  module: GrowingModule,
  preferAfter: string,
): FunctionFinder {
  // The names of C++ include the parameters.
  const byName = Map.groupBy(iterateFunctionNames(program), ({ name }) => name.split('(', 1)[0])
  const boundary = byName.get(preferAfter)?.[0]?.index ?? 0
  return (name, signature) => {
    const all = byName.get(name)?.filter(({ index }) => module.signatureOf(index) === signature) ?? []
    const found = all.length > 1 ? all.filter(({ index }) => index > boundary) : all
    if (found.length === 1) return found[0]!.index
    throw new Error(`expected one function ${name} of the same signature, found ${all.length}`)
  }
}

interface Definition {
  /** A function's index, or the address of data. */
  readonly value: number
  /** Empty for data. */
  readonly signature: string
  readonly isWeak: boolean
}

class Linker {
  readonly #module: GrowingModule
  readonly #findFunction: FunctionFinder
  readonly #globals = new Map<string, Definition>()
  readonly #locals = new Map<ObjectSymbol, number>()

  constructor(module: GrowingModule, findFunction: FunctionFinder) {
    this.#module = module
    this.#findFunction = findFunction
  }

  /** Gives the object's functions their indices, and its data their addresses. */
  define(file: ObjectFile): void {
    if (file.hasConstructors) throw new Error('cannot link an object that has constructors')
    const addresses = file.segments.map(({ start, end, alignment }) =>
      this.#module.addData(file.bytes.subarray(start, end), alignment),
    )
    const indices = new Map<number, number>()
    for (const symbol of file.symbols) {
      if (symbol.binding === 'undefined' || symbol.kind > SYMBOL_KIND.data) continue
      const value =
        symbol.kind === SYMBOL_KIND.data
          ? addresses[symbol.index]! + symbol.offset
          : indices.getOrInsertComputed(symbol.index, () => this.#placeFunction(file, symbol))
      if (symbol.binding === 'local') this.#locals.set(symbol, value)
      else {
        const [signature, isWeak] = [signatureOf(file, symbol), symbol.binding === 'weak']
        this.#defineGlobal(symbol.name, { value, signature, isWeak })
      }
    }
  }

  relocate(file: ObjectFile, relocation: Relocation): void {
    const { kind, at } = relocation
    const value = this.#valueOf(file, relocation)
    if (kind === RELOCATION_KIND.tableSlotInData || kind === RELOCATION_KIND.addressInData)
      new DataView(file.bytes.buffer).setUint32(at, value, true)
    // Code has room for a LEB128 number of five bytes.
    else for (let i = 0; i < 5; i++) file.bytes[at + i] = ((value >>> (7 * i)) & 0x7f) | (i < 4 ? 0x80 : 0)
  }

  #placeFunction(file: ObjectFile, { name, index }: ObjectSymbol): number {
    const { type, body } = file.functions[index]!
    const code = file.bytes.subarray(body!.start, body!.end)
    if (!name.startsWith(WRAP)) return this.#module.addFunction(type, code)
    const [wrappedName, signature] = [name.slice(WRAP.length), signatureKey(type)]
    const wrapped = this.#findFunction(wrappedName, signature)
    const value = this.#module.wrapFunction(wrapped, code)
    this.#defineGlobal(REAL + wrappedName, { value, signature, isWeak: false })
    return wrapped
  }

  #defineGlobal(name: string, definition: Definition): void {
    const earlier = this.#globals.get(name)
    if (earlier === undefined || (earlier.isWeak && !definition.isWeak)) this.#globals.set(name, definition)
    else if (!definition.isWeak) throw new Error(`${name} is defined twice`)
  }

  #valueOf(file: ObjectFile, { kind, index, addend }: Relocation): number {
    if (kind === RELOCATION_KIND.typeIndex) return this.#module.typeIndexOf(file.types[index]!)
    const symbol = file.symbols[index]!
    switch (kind) {
      case RELOCATION_KIND.functionIndex:
      case RELOCATION_KIND.address:
      case RELOCATION_KIND.signedAddress:
      case RELOCATION_KIND.addressInData:
        return this.#resolve(file, symbol) + addend
      case RELOCATION_KIND.tableSlot:
      case RELOCATION_KIND.tableSlotInData:
        return this.#module.slotOf(this.#resolve(file, symbol))
      case RELOCATION_KIND.globalIndex:
      case RELOCATION_KIND.tableNumber:
        if (SHARED_IMPORTS.includes(symbol.name)) return 0
    }
    throw new Error(`cannot apply a relocation of kind ${kind} to ${symbol.name}`)
  }

  #resolve(file: ObjectFile, symbol: ObjectSymbol): number {
    if (symbol.binding === 'local') return this.#locals.get(symbol)!
    const { kind, name } = symbol
    const [signature, definition] = [signatureOf(file, symbol), this.#globals.get(name)]
    if (definition === undefined && kind === SYMBOL_KIND.function) return this.#findFunction(name, signature)
    if (definition === undefined) throw new Error(`no object defines the data ${name}`)
    if (definition.signature !== signature) throw new Error(`${name} is declared with another type`)
    return definition.value
  }
}

function signatureOf({ functions }: ObjectFile, { kind, index }: ObjectSymbol): string {
  return kind === SYMBOL_KIND.function ? signatureKey(functions[index]!.type) : ''
}

/** A finished module, to which a linker appends. Its own indices and addresses stay the same. */
import { ByteReader } from '../binary/reader.ts'
import { iterateSections, type SectionContent, withSections } from '../binary/sections.ts'
import { ByteWriter } from '../binary/writer.ts'
import { OP } from '../instrument/sequences.ts'
import { type ModuleFunctions, readFunctions } from '../lower/sections.ts'
import { encodeAppendedEntries, encodeCodeSection, writeType } from '../module/extend.ts'
import { type FunctionType, PAGE_BYTES, SECTION_ID, signatureKey, typeOfFunction } from '../module/model.ts'

const FUNCTION_REFERENCE = 0x70

export class GrowingModule {
  readonly #module: ModuleFunctions
  readonly #typeIndices: Map<string, number>
  readonly #types: FunctionType[] = []
  /** The type index of each added function. */
  readonly #functions: number[] = []
  /** The added and the replaced bodies, by function index. */
  readonly #bodies = new Map<number, Uint8Array>()
  /** The table slot of each function that has one. */
  readonly #slots = new Map<number, number>()
  readonly #addedElements: number[] = []
  readonly #firstFreeSlot: number
  readonly #segments: { readonly address: number; readonly bytes: Uint8Array }[] = []
  #memoryEnd: number

  /** @param bytes a module with one table and one memory, whose allocator takes further pages with `memory.grow` */
  constructor(bytes: Uint8Array) {
    this.#module = readFunctions(bytes)
    this.#typeIndices = new Map(this.#module.types.map((type, index) => [signatureKey(type), index]))
    for (const { at, items } of this.#module.elements)
      if (at?.i32 != null)
        for (const [offset, item] of items.entries()) this.#slots.set(item, at.i32 + offset)
    // The minimum follows the count, a table's element type, and the flags.
    this.#firstFreeSlot = this.#readNumber(SECTION_ID.table, 3)
    this.#memoryEnd = this.#readNumber(SECTION_ID.memory, 2) * PAGE_BYTES
  }

  /** Returns the signature of one of the module's own functions. */
  signatureOf(index: number): string {
    return signatureKey(typeOfFunction(this.#module, index)!)
  }

  typeIndexOf(type: FunctionType): number {
    const add = (): number => this.#module.types.length + this.#types.push(type) - 1
    return this.#typeIndices.getOrInsertComputed(signatureKey(type), add)
  }

  /** Returns the index of the new function. `body` is read only by {@link encode}, so it can still be relocated. */
  addFunction(type: FunctionType, body: Uint8Array): number {
    const index = this.#module.functions.length + this.#functions.push(this.typeIndexOf(type)) - 1
    this.#bodies.set(index, body)
    return index
  }

  /** Gives one of the module's own functions a new body, and returns the index of a new function with the old one. */
  wrapFunction(index: number, body: Uint8Array): number {
    const { bytes, bodies, importedFunctions } = this.#module
    const { start, end } = bodies[index - importedFunctions]!
    this.#bodies.set(index, body)
    return this.addFunction(typeOfFunction(this.#module, index)!, bytes.subarray(start, end))
  }

  /** Returns a pointer to the function. It equals the module's own pointer, if that exists. */
  slotOf(index: number): number {
    const add = (): number => this.#firstFreeSlot + this.#addedElements.push(index) - 1
    return this.#slots.getOrInsertComputed(index, add)
  }

  /** Returns the address of the data, which lies in new pages. `bytes` is read only by {@link encode}. */
  addData(bytes: Uint8Array, alignment: number): number {
    const address = Math.ceil(this.#memoryEnd / alignment) * alignment
    this.#memoryEnd = address + bytes.byteLength
    this.#segments.push({ address, bytes })
    return address
  }

  /** Encodes the module with its additions and its custom sections. */
  encode(): Uint8Array {
    const { bytes, functions } = this.#module
    const slots = this.#firstFreeSlot + this.#addedElements.length
    const pages = Math.ceil(this.#memoryEnd / PAGE_BYTES)
    const added = this.#functions.map((_, offset) => this.#bodies.get(functions.length + offset)!)
    const startSegment = (out: ByteWriter, at: number) => out.u8(0).u8(OP.i32Const).s32(at).u8(OP.end)
    const append = <T>(id: number, entries: readonly T[], write: (out: ByteWriter, entry: T) => void) =>
      [id, encodeAppendedEntries(bytes, id, entries, write)] as const
    const contents = new Map<number, SectionContent>([
      append(SECTION_ID.type, this.#types, writeType),
      append(SECTION_ID.function, this.#functions, (out, type) => out.u32(type)),
      [SECTION_ID.table, new ByteWriter().u32(1).u8(FUNCTION_REFERENCE).u8(1).u32(slots).u32(slots).view()],
      [SECTION_ID.memory, new ByteWriter().u32(1).u8(0).u32(pages).view()],
      append(SECTION_ID.element, [this.#addedElements], (out, elements) => {
        startSegment(out, this.#firstFreeSlot).u32(elements.length)
        for (const element of elements) out.u32(element)
      }),
      [SECTION_ID.code, encodeCodeSection(this.#module, (index) => this.#bodies.get(index), added)],
      append(SECTION_ID.data, this.#segments, (out, one) => startSegment(out, one.address).sized(one.bytes)),
    ])
    const custom = iterateSections(bytes).filter(({ id }) => id === SECTION_ID.custom)
    return withSections(bytes, contents, [...custom.map(({ offset, end }) => bytes.subarray(offset, end))])
  }

  #readNumber(sectionId: number, skippedBytes: number): number {
    const { bytes } = this.#module
    const { start, end } = iterateSections(bytes).find(({ id }) => id === sectionId)!
    return new ByteReader(bytes, start + skippedBytes, end).u32()
  }
}

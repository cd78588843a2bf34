/** Reads a relocatable object, in the format of "WebAssembly Object File Linking" in the tool conventions. */
import { ByteReader } from '../binary/reader.ts'
import { iterateSections } from '../binary/sections.ts'
import { ADMISSION_LIMITS } from '../limits.ts'
import { readFunctions } from '../lower/sections.ts'
import { type ByteRange, type FunctionType, KIND, SECTION_ID, typeOfFunction } from '../module/model.ts'

export const SYMBOL_KIND = { function: 0, data: 1, global: 2, section: 3, tag: 4, table: 5 } as const
const FLAG = { weak: 0x1, local: 0x2, undefined: 0x10, explicitName: 0x40 } as const
const SUBSECTION = { segments: 5, constructors: 6, symbols: 8 } as const
export const RELOCATION_KIND = {
  functionIndex: 0,
  tableSlot: 1,
  tableSlotInData: 2,
  address: 3,
  signedAddress: 4,
  addressInData: 5,
  typeIndex: 6,
  globalIndex: 7,
  tableNumber: 20,
} as const
const KINDS_WITH_ADDEND = [3, 4, 5, 8, 9, 11, 21]
/** The names of C++ can be long. */
const MAX_NAME_BYTES = 65_536

export interface ObjectSymbol {
  readonly kind: number
  readonly name: string
  readonly binding: 'undefined' | 'local' | 'weak' | 'strong'
  /** The index of the function or the data segment. */
  readonly index: number
  /** The position of data within its segment. */
  readonly offset: number
}

export interface Relocation {
  readonly kind: number
  /** The position of the number to overwrite, in the object's bytes. */
  readonly at: number
  /** The index of a symbol, or of a type if the kind is `typeIndex`. */
  readonly index: number
  readonly addend: number
}

export interface ObjectFile {
  /** A copy of the object, to which the relocations can be applied. All ranges refer to it. */
  readonly bytes: Uint8Array
  readonly types: readonly FunctionType[]
  /** By function index. Imported functions have no body. */
  readonly functions: readonly { readonly type: FunctionType; readonly body: ByteRange | undefined }[]
  readonly segments: readonly (ByteRange & { readonly alignment: number })[]
  readonly symbols: readonly ObjectSymbol[]
  readonly relocations: readonly Relocation[]
  readonly hasConstructors: boolean
}

/** @throws AskeeError `wasm/malformed`, or Error if the module is not an object */
export function readObjectFile(object: Uint8Array): ObjectFile {
  const bytes = Uint8Array.from(object)
  const module = readFunctions(bytes)
  const sections = [...iterateSections(bytes)].map(({ id, start, end }) => {
    const reader = new ByteReader(bytes, start, end)
    return { id, start, reader, name: id === SECTION_ID.custom ? reader.name(MAX_NAME_BYTES) : '' }
  })
  const linking = readSubsections(sections.find(({ name }) => name === 'linking')?.reader)
  const importedName = (kind: number, index: number): string =>
    module.imports.filter((one) => one.kind === kind)[index]?.name ?? ''
  const alignments = readList(linking.get(SUBSECTION.segments), (reader) => {
    const [, exponent] = [reader.name(MAX_NAME_BYTES), reader.u32(), reader.u32()]
    return 2 ** exponent
  })
  return {
    bytes,
    types: module.types,
    functions: Array.from(module.functions, (_, index) => ({
      type: typeOfFunction(module, index)!,
      body: module.bodies[index - module.importedFunctions],
    })),
    segments: readList(sections.find(({ id }) => id === SECTION_ID.data)?.reader, readSegment).map(
      (range, index) => ({ ...range, alignment: alignments[index] ?? 1 }),
    ),
    symbols: readList(linking.get(SUBSECTION.symbols), (reader) => readSymbol(reader, importedName)),
    relocations: sections
      .filter(({ name }) => name === 'reloc.CODE' || name === 'reloc.DATA')
      .flatMap(({ reader }) => {
        const { start } = sections[reader.u32()]!
        return readList(reader, () => readRelocation(reader, start))
      }),
    hasConstructors: linking.has(SUBSECTION.constructors),
  }
}

function readList<T>(reader: ByteReader | undefined, read: (reader: ByteReader) => T): T[] {
  if (reader === undefined) return []
  return Array.from({ length: reader.count(ADMISSION_LIMITS.moduleBytes, 'entries') }, () => read(reader))
}

function readRange(reader: ByteReader): ByteRange {
  const length = reader.u32()
  reader.skip(length)
  return { start: reader.pos - length, end: reader.pos }
}

function readSubsections(linking: ByteReader | undefined): Map<number, ByteReader> {
  if (linking?.u32() !== 2) throw new Error('expected an object with a linking section of version 2')
  const subsections = new Map<number, ByteReader>()
  while (!linking.atEnd) {
    const [id, { start, end }] = [linking.u8(), readRange(linking)]
    subsections.set(id, new ByteReader(linking.bytes, start, end))
  }
  return subsections
}

/** An object's segments all start with flags, `i32.const`, a provisional address and `end`. */
function readSegment(reader: ByteReader): ByteRange {
  reader.skip(2)
  reader.s32()
  reader.skip(1)
  return readRange(reader)
}

const IMPORT_KINDS: Readonly<Record<number, number>> = {
  [SYMBOL_KIND.function]: KIND.function,
  [SYMBOL_KIND.global]: KIND.global,
  [SYMBOL_KIND.tag]: KIND.tag,
  [SYMBOL_KIND.table]: KIND.table,
}

function readSymbol(reader: ByteReader, importedName: (kind: number, index: number) => string): ObjectSymbol {
  const [kind, flags] = [reader.u8(), reader.u32()]
  const binding = (['undefined', 'local', 'weak'] as const).find((name) => flags & FLAG[name]) ?? 'strong'
  if (kind === SYMBOL_KIND.data) {
    const name = reader.name(MAX_NAME_BYTES)
    const [index = 0, offset = 0] = binding === 'undefined' ? [] : [reader.u32(), reader.u32(), reader.u32()]
    return { kind, name, binding, index, offset }
  }
  const index = reader.u32()
  if (kind === SYMBOL_KIND.section) return { kind, name: '', binding, index, offset: 0 }
  const hasName = binding !== 'undefined' || (flags & FLAG.explicitName) !== 0
  const name = hasName ? reader.name(MAX_NAME_BYTES) : importedName(IMPORT_KINDS[kind]!, index)
  return { kind, name, binding, index, offset: 0 }
}

function readRelocation(reader: ByteReader, sectionStart: number): Relocation {
  const [kind, offset, index] = [reader.u8(), reader.u32(), reader.u32()]
  const addend = KINDS_WITH_ADDEND.includes(kind) ? reader.s32() : 0
  return { kind, at: sectionStart + offset, index, addend }
}

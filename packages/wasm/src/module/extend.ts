import { ByteReader } from '../binary/reader.ts'
import { iterateSections, type SectionContent, withSections } from '../binary/sections.ts'
import { ByteWriter } from '../binary/writer.ts'
import { OP } from '../instrument/sequences.ts'
import { I64 } from '../opcodes/types.ts'
import { type FunctionType, type Module, type ModuleExport, SECTION_ID } from './model.ts'

const NO_ENTRIES: Entries = { count: 0, bytes: new Uint8Array(0) }

/** Additions and replacements that {@link extendModule} applies to a module. */
export interface ModuleExtension {
  readonly types: readonly FunctionType[]
  /** Types of mutable integer globals that start as 0. */
  readonly globals: readonly number[]
  readonly functions: readonly { readonly type: number; readonly body: Uint8Array }[]
  /** Replaces the module's exports. */
  readonly exports: readonly Omit<ModuleExport, 'offset'>[]
  /** Replaces the start function. */
  readonly start?: number
  /** Function bodies that replace the module's existing ones. Each body is prefixed with its length. */
  readonly code?: Uint8Array
}

export function extendModule(module: Module, extension: ModuleExtension): Uint8Array {
  const { types, globals, functions, exports, start, code } = extension
  const own = (id: number): Entries => rawEntries(module, id)
  const ownCode = code === undefined ? own(SECTION_ID.code) : { count: module.bodies.length, bytes: code }
  const contents = new Map<number, SectionContent>([
    [SECTION_ID.type, encodeEntries(types, writeType, own(SECTION_ID.type))],
    [SECTION_ID.global, encodeEntries(globals.map(zeroGlobal), writeGlobal, own(SECTION_ID.global))],
    [
      SECTION_ID.function,
      encodeEntries(functions, (out, { type }) => out.u32(type), own(SECTION_ID.function)),
    ],
    [SECTION_ID.export, encodeEntries(exports, writeExport)],
    [
      SECTION_ID.code,
      appendBodies(
        ownCode,
        functions.map(({ body }) => body),
      ),
    ],
  ])
  if (start !== undefined) contents.set(SECTION_ID.start, new ByteWriter(8).u32(start).view())
  return withSections(module.bytes, contents)
}

/** The encoded entries of a section. */
export interface Entries {
  readonly count: number
  readonly bytes: Uint8Array
}

export function rawEntries({ raw, bytes }: Module, id: number): Entries {
  const section = raw.get(id)
  return section ? { count: section.count, bytes: bytes.subarray(section.start, section.end) } : NO_ENTRIES
}

/** Encodes the content of a section: the entries `own`, followed by the `added` ones. */
export function encodeEntries<T>(
  added: readonly T[],
  write: (out: ByteWriter, entry: T) => void,
  own = NO_ENTRIES,
): Uint8Array {
  const out = new ByteWriter(own.bytes.byteLength + 4096).u32(own.count + added.length).bytes(own.bytes)
  for (const entry of added) write(out, entry)
  return out.view()
}

/** Encodes the content of one of the module's sections, followed by the `added` entries. The module need not be decoded. */
export function encodeAppendedEntries<T>(
  module: Uint8Array,
  sectionId: number,
  added: readonly T[],
  write: (out: ByteWriter, entry: T) => void,
): Uint8Array {
  const section = iterateSections(module).find(({ id }) => id === sectionId)
  if (section === undefined) return encodeEntries(added, write)
  const reader = new ByteReader(module, section.start, section.end)
  const count = reader.u32()
  return encodeEntries(added, write, { count, bytes: module.subarray(reader.pos, section.end) })
}

/** Returns the content of a code section with the `added` bodies, without copying the others. */
export function appendBodies(own: Entries, added: readonly Uint8Array[]): Uint8Array[] {
  const sized = added.reduce((out, body) => out.sized(body), new ByteWriter())
  return [new ByteWriter(8).u32(own.count + added.length).view(), own.bytes, sized.view()]
}

/** Returns the content of a code section, without copying the bodies. `replace` gives new ones by function index. */
export function encodeCodeSection(
  { bytes, bodies, importedFunctions }: Pick<Module, 'bytes' | 'bodies' | 'importedFunctions'>,
  replace: (index: number) => Uint8Array | undefined,
  added: readonly Uint8Array[] = [],
): Uint8Array[] {
  const own = bodies.map(
    ({ start, end }, at) => replace(importedFunctions + at) ?? bytes.subarray(start, end),
  )
  const all = [...own, ...added]
  const lengths = new ByteWriter(5 * (all.length + 1)).u32(all.length)
  const parts = [lengths.view()]
  for (const body of all) {
    const start = lengths.length
    parts.push(lengths.u32(body.byteLength).view().subarray(start), body)
  }
  return parts
}

export function writeType(out: ByteWriter, { params, results }: FunctionType): void {
  out.u8(0x60).sized(params).sized(results)
}

export function writeExport(out: ByteWriter, { name, kind, index }: Omit<ModuleExport, 'offset'>): void {
  out.name(name).u8(kind).u32(index)
}

/** An integer global that is appended to a module. */
export interface AddedGlobal {
  readonly type: number
  readonly mutable: boolean
  readonly initial: bigint
}

export function zeroGlobal(type: number): AddedGlobal {
  return { type, mutable: true, initial: 0n }
}

export function writeGlobal(out: ByteWriter, { type, mutable, initial }: AddedGlobal): void {
  out.bytes([type, Number(mutable), type === I64 ? OP.i64Const : OP.i32Const])
  out.s64(initial).u8(OP.end)
}

/** Appends the module's bodies to `code`, each with its length. `replaced` has new bodies by function index. */
export function encodeBodies(
  module: Module,
  replaced: Map<number, Uint8Array>,
  code: ByteWriter,
): Uint8Array {
  for (const [at, { start, end }] of module.bodies.entries())
    code.sized(replaced.get(module.importedFunctions + at) ?? module.bytes.subarray(start, end))
  return code.view()
}

/** Encodes the element section with each function index mapped through `indexOf`. */
export function encodeElementSection(module: Module, indexOf: (index: number) => number): Uint8Array {
  const content = new ByteWriter().u32(module.elements.length)
  for (const { flags, at, items } of module.elements) {
    content.u32(flags)
    if (at !== null) {
      if ((flags & 2) !== 0) content.u32(0)
      content.range(module.bytes, at.start, at.end)
    }
    const expressions = (flags & 4) !== 0
    if ((flags & 3) !== 0) content.u8(expressions ? 0x70 : 0)
    content.u32(items.length)
    for (const item of items) {
      if (!expressions) content.u32(indexOf(item))
      else if (item < 0) content.u8(0xd0).u8(0x70).u8(0x0b)
      else content.u8(0xd2).u32(indexOf(item)).u8(0x0b)
    }
  }
  return content.view()
}

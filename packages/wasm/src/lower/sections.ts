import { ByteReader } from '../binary/reader.ts'
import { iterateSections, type SectionContent, withSections } from '../binary/sections.ts'
import { ByteWriter } from '../binary/writer.ts'
import { refuseModule } from '../errors.ts'
import { OP } from '../instrument/sequences.ts'
import { ADMISSION_LIMITS as LIMITS } from '../limits.ts'
import { decodeModule, readHeader } from '../module/decode.ts'
import { KIND, type Module, SECTION_ID } from '../module/model.ts'
import { type FoldedConstant, foldConstant } from './constants.ts'
import { readLoweredType } from './instructions.ts'

/** A module in which only the function bodies may still use exceptions and references. */
export interface PartlyLoweredModule {
  readonly module: Module
  /** For each tag, the types of the values that its exceptions carry. */
  readonly tags: readonly Uint8Array[]
}

const FUNCTION_TYPE = 0x60

/** Rewrites one entry of a section, or returns false to drop it. */
type Rewrite = (reader: ByteReader, out: ByteWriter) => unknown

/** Removes tags, replaces reference types and evaluates extended constants, in everything but the code. */
export function lowerSections(bytes: Uint8Array): PartlyLoweredModule {
  readHeader(bytes)
  const globals: FoldedConstant[] = []
  const tagTypes: number[] = []
  const constant = (reader: ByteReader, out: ByteWriter): FoldedConstant => {
    const folded = foldConstant(reader, globals)
    out.bytes(folded.code).u8(OP.end)
    return folded
  }
  const lowerGlobal: Rewrite = (reader, out) =>
    globals.push(constant(reader, out.u8(readLoweredType(reader)).u8(reader.u8())))
  const rewrites: Readonly<Record<number, readonly [limit: number, rewrite: Rewrite]>> = {
    [SECTION_ID.type]: [LIMITS.types, lowerType],
    [SECTION_ID.tag]: [LIMITS.types, (reader) => tagTypes.push(reader.u8() === 0 ? reader.u32() : -1)],
    [SECTION_ID.global]: [LIMITS.globals, lowerGlobal],
    [SECTION_ID.export]: [LIMITS.exports, keepExport],
    [SECTION_ID.element]: [LIMITS.elementSegments, (reader, out) => lowerElements(reader, out, constant)],
    [SECTION_ID.data]: [LIMITS.dataSegments, (reader, out) => lowerData(reader, out, constant)],
  }
  const contents = new Map<number, SectionContent | null>()
  for (const { id, offset, start, end } of iterateSections(bytes)) {
    const [limit = 0, rewrite] = rewrites[id] ?? []
    if (rewrite === undefined) continue
    if (contents.has(id)) refuseModule('wasm/malformed', offset, `section ${id} twice`)
    contents.set(id, rewriteEntries(new ByteReader(bytes, start, end), limit, rewrite))
  }
  const module = decodeModule(withSections(bytes, contents.set(SECTION_ID.tag, null)))
  const paramsOf = (type: number): Uint8Array =>
    module.types[type]?.params ?? refuseModule('wasm/invalid', 0, `tag of the unknown type ${type}`)
  return { module, tags: tagTypes.map(paramsOf) }
}

/** A module's functions, and the declarations that refer to them. */
export type ModuleFunctions = Pick<
  Module,
  'bytes' | 'bodies' | 'types' | 'functions' | 'importedFunctions' | 'imports' | 'exports' | 'elements'
>

/** Like {@link lowerSections}, but copies neither code nor data. Only the ranges of `bodies` refer to `bytes`. */
export function readFunctions(bytes: Uint8Array): ModuleFunctions {
  const code = iterateSections(bytes).find(({ id }) => id === SECTION_ID.code)
  const reader = new ByteReader(bytes, code?.start ?? 0, code?.end ?? 0)
  const count = code === undefined ? 0 : reader.count(LIMITS.functions, 'function bodies')
  const bodies = Array.from({ length: count }, () => {
    const length = reader.u32()
    reader.skip(length)
    return { start: reader.pos - length, end: reader.pos }
  })
  const emptyBodies = new ByteWriter().u32(bodies.length).bytes(new Uint8Array(bodies.length))
  const contents = new Map([
    [SECTION_ID.dataCount, null],
    [SECTION_ID.code, emptyBodies.view()],
    [SECTION_ID.data, null],
  ])
  return { ...lowerSections(withSections(bytes, contents)).module, bytes, bodies }
}

function rewriteEntries(reader: ByteReader, limit: number, rewrite: Rewrite): SectionContent {
  const entries = new ByteWriter(reader.end - reader.pos + 16)
  let count = 0
  for (let left = reader.count(limit, 'entries of a section'); left > 0; left--) {
    if (rewrite(reader, entries) !== false) count++
  }
  if (!reader.atEnd) refuseModule('wasm/malformed', reader.pos, 'bytes after the end of a section')
  return [new ByteWriter(8).u32(count).view(), entries.view()]
}

function lowerType(reader: ByteReader, out: ByteWriter): void {
  if (reader.u8() !== FUNCTION_TYPE) refuseModule('wasm/gc', reader.pos - 1, 'type that is not a function')
  out.u8(FUNCTION_TYPE)
  for (const what of ['parameters', 'results']) {
    const count = reader.count(LIMITS.params, what)
    out.u32(count)
    for (let index = 0; index < count; index++) out.u8(readLoweredType(reader))
  }
}

function keepExport(reader: ByteReader, out: ByteWriter): boolean {
  const [name, kind, index] = [reader.name(LIMITS.nameBytes), reader.u8(), reader.u32()]
  if (kind !== KIND.tag) out.name(name).u8(kind).u32(index)
  return kind !== KIND.tag
}

function lowerElements(reader: ByteReader, out: ByteWriter, constant: Rewrite): void {
  const flags = reader.u32()
  out.u32(flags)
  if ((flags & 3) === 2) out.u32(reader.u32())
  if ((flags & 1) === 0) constant(reader, out)
  const start = reader.pos
  if ((flags & 3) !== 0) reader.u8()
  // An item is a function index, or `ref.func` or `ref.null` with its immediate and `end`.
  const numbers = reader.count(LIMITS.elementItems, 'elements') * ((flags & 4) === 0 ? 1 : 3)
  for (let index = 0; index < numbers; index++) {
    if ((flags & 4) !== 0 && index % 3 === 0) reader.u8()
    else reader.u32()
  }
  out.range(reader.bytes, start, reader.pos)
}

function lowerData(reader: ByteReader, out: ByteWriter, constant: Rewrite): void {
  const flags = reader.u32()
  out.u32(flags)
  if (flags === 2) out.u32(reader.u32())
  if (flags !== 1) constant(reader, out)
  const start = reader.pos
  reader.skip(reader.u32())
  out.range(reader.bytes, start, reader.pos)
}

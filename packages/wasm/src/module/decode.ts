import { ByteReader } from '../binary/reader.ts'
import { refuseModule } from '../errors.ts'
import { ADMISSION_LIMITS } from '../limits.ts'
import { readConstantExpression } from './constant-expression.ts'
import { readDataSection, readElementSection } from './decode-segments.ts'
import { readLimits, readTable, readValueType } from './decode-shared.ts'
import { ModuleDraft, readTypeOrImportSection } from './decode-types.ts'
import { EXTERNAL_KIND_GLOBAL, type Module, SECTION_ID } from './model.ts'

/** The required position of each section id. The data count section precedes the code section. */
const ORDER: ReadonlyMap<number, number> = new Map(
  [1, 2, 3, 4, 5, 6, 7, 8, 9, 12, 10, 11].map((id, index) => [id, index + 1]),
)

/**
 * Decodes and validates everything except the function bodies, following the WebAssembly core specification, chapter 5
 * (binary format) and the module part of chapter 3 (validation).
 *
 * @throws AskeeError `wasm/*`
 */
export function decodeModule(bytes: Uint8Array): Module {
  assertModuleSize(bytes)
  const reader = new ByteReader(bytes)
  readHeader(reader)
  const draft = new ModuleDraft(bytes)
  let last = 0
  while (!reader.atEnd) {
    const offset = reader.pos
    const id = reader.u8()
    const size = reader.u32()
    if (size > reader.end - reader.pos)
      refuseModule('wasm/malformed', offset, 'section longer than the module')
    const section = new ByteReader(bytes, reader.pos, reader.pos + size)
    reader.skip(size)
    if (id === SECTION_ID.custom) {
      section.name(ADMISSION_LIMITS.moduleBytes)
      continue
    }
    const place = ORDER.get(id)
    if (place === undefined) return refuseSection(id, offset)
    if (place <= last) refuseModule('wasm/malformed', offset, `section ${id} twice or out of order`)
    last = place
    readSection(id, section, draft)
    if (!section.atEnd) refuseModule('wasm/malformed', section.pos, `bytes after the end of section ${id}`)
  }
  return finish(draft, reader.pos)
}

export function assertModuleSize(bytes: Uint8Array): void {
  if (bytes.byteLength > ADMISSION_LIMITS.moduleBytes) {
    refuseModule('wasm/too-large', ADMISSION_LIMITS.moduleBytes, `module of ${bytes.byteLength} bytes`)
  }
}

export function readHeader(reader: ByteReader): void {
  const magic = [0x00, 0x61, 0x73, 0x6d, 0x01, 0x00, 0x00, 0x00]
  for (const expected of magic) {
    const offset = reader.pos
    if (reader.u8() !== expected) refuseModule('wasm/malformed', offset, 'not a WebAssembly 1 module')
  }
}

function refuseSection(id: number, offset: number): never {
  if (id === 13) refuseModule('wasm/exceptions', offset, 'tag section')
  if (id === 14) refuseModule('wasm/gc', offset, 'string section')
  return refuseModule('wasm/malformed', offset, `unknown section ${id}`)
}

function readSection(id: number, reader: ByteReader, draft: ModuleDraft): void {
  switch (id) {
    case SECTION_ID.type:
    case SECTION_ID.import:
      readTypeOrImportSection(id, reader, draft)
      return
    case SECTION_ID.function:
      readFunctions(reader, draft)
      return
    case SECTION_ID.table:
      readTables(reader, draft)
      return
    case SECTION_ID.memory:
      readMemories(reader, draft)
      return
    case SECTION_ID.global:
      readGlobals(reader, draft)
      return
    case SECTION_ID.export:
      readExports(reader, draft)
      return
    case SECTION_ID.start:
      readStart(reader, draft)
      return
    case SECTION_ID.element:
      readElementSection(reader, draft)
      return
    case SECTION_ID.dataCount:
      draft.dataCount = reader.u32()
      return
    case SECTION_ID.code:
      readBodies(reader, draft)
      return
    default:
      readDataSection(reader, draft)
      return
  }
}

function readFunctions(reader: ByteReader, draft: ModuleDraft): void {
  const count = reader.count(ADMISSION_LIMITS.functions - draft.functions.length, 'functions')
  draft.keepRaw(SECTION_ID.function, count, reader)
  for (let index = 0; index < count; index++) draft.functions.push(draft.typeIndex(reader))
}

function readTables(reader: ByteReader, draft: ModuleDraft): void {
  const count = reader.count(ADMISSION_LIMITS.functions, 'tables')
  draft.keepRaw(SECTION_ID.table, count, reader)
  for (let index = 0; index < count; index++) draft.addTable(readTable(reader, 'defined'))
}

function readMemories(reader: ByteReader, draft: ModuleDraft): void {
  const count = reader.count(ADMISSION_LIMITS.functions, 'memories')
  draft.keepRaw(SECTION_ID.memory, count, reader)
  for (let index = 0; index < count; index++) draft.addMemory(readLimits(reader, 'memory', 'defined'))
}

function readGlobals(reader: ByteReader, draft: ModuleDraft): void {
  const count = reader.count(ADMISSION_LIMITS.globals - draft.globals.length, 'globals')
  draft.keepRaw(SECTION_ID.global, count, reader)
  for (let index = 0; index < count; index++) {
    const type = readValueType(reader)
    const mutable = draft.mutability(reader)
    readConstantExpression(reader, type, draft.globals)
    draft.globals.push({ type, mutable, imported: false })
  }
}

function readExports(reader: ByteReader, draft: ModuleDraft): void {
  const count = reader.count(ADMISSION_LIMITS.exports, 'exports')
  draft.keepRaw(SECTION_ID.export, count, reader)
  const names = new Set<string>()
  for (let position = 0; position < count; position++) {
    const offset = reader.pos
    const name = reader.name(ADMISSION_LIMITS.nameBytes)
    if (names.has(name)) refuseModule('wasm/invalid', offset, 'two exports with the same name')
    names.add(name)
    const at = reader.pos
    const kind = reader.u8()
    const index = reader.u32()
    if (kind === 4) refuseModule('wasm/exceptions', at, 'export of a tag')
    if (kind > EXTERNAL_KIND_GLOBAL) refuseModule('wasm/malformed', at, 'export of an unknown kind')
    const table = draft.table === null ? 0 : 1
    const memory = draft.memory === null ? 0 : 1
    const space = [draft.functions.length, table, memory, draft.globals.length][kind] as number
    if (index >= space) refuseModule('wasm/invalid', at, `export of index ${index}, which does not exist,`)
    draft.exports.push({ name, kind, index, offset })
  }
}

function readStart(reader: ByteReader, draft: ModuleDraft): void {
  const offset = reader.pos
  const index = reader.u32()
  const type = draft.types[draft.functions[index] ?? -1]
  if (type === undefined) refuseModule('wasm/invalid', offset, 'start function that does not exist')
  if (type.params.length + type.results.length > 0) {
    refuseModule('wasm/invalid', offset, 'start function with parameters or results')
  }
  draft.start = { index, offset }
}

function readBodies(reader: ByteReader, draft: ModuleDraft): void {
  const offset = reader.pos
  const count = reader.count(ADMISSION_LIMITS.functions, 'function bodies')
  draft.keepRaw(SECTION_ID.code, count, reader)
  const defined = draft.functions.length - draft.importedFunctions
  if (count !== defined) refuseModule('wasm/malformed', offset, `${count} bodies for ${defined} functions`)
  for (let index = 0; index < count; index++) {
    const at = reader.pos
    const size = reader.u32()
    if (size > ADMISSION_LIMITS.bodyBytes)
      refuseModule('wasm/too-large', at, `function body of ${size} bytes`)
    const start = reader.pos
    reader.skip(size)
    draft.bodies.push({ start, end: reader.pos })
  }
}

function finish(draft: ModuleDraft, offset: number): Module {
  const defined = draft.functions.length - draft.importedFunctions
  if (draft.bodies.length !== defined) {
    refuseModule('wasm/malformed', offset, `${draft.bodies.length} bodies for ${defined} functions`)
  }
  if (draft.dataCount !== null && draft.dataCount !== draft.data.length) {
    refuseModule('wasm/malformed', offset, `data count ${draft.dataCount} for ${draft.data.length} segments`)
  }
  return draft
}

import { ByteReader } from '../binary/reader.ts'
import { SECTION_ORDER } from '../binary/sections.ts'
import { refuseMissing, refuseModule } from '../errors.ts'
import { ADMISSION_LIMITS as LIMITS } from '../limits.ts'
import { refuseType } from '../opcodes/refused.ts'
import { I32, isValueType } from '../opcodes/types.ts'
import { readConstantExpression } from './constant-expression.ts'
import type * as model from './model.ts'
import { KIND, MODULE_HEADER, SECTION_ID, typeOfFunction } from './model.ts'

/** A module under construction while its sections are decoded. */
class Draft implements model.Module {
  readonly bytes: Uint8Array
  readonly raw = new Map<number, model.ByteRange & { count: number }>()
  readonly types: model.FunctionType[] = []
  readonly imports: model.ModuleImport[] = []
  readonly functions: number[] = []
  importedFunctions = 0
  table: model.SizeLimits | null = null
  memory: model.SizeLimits | null = null
  readonly globals: model.GlobalType[] = []
  readonly exports: model.ModuleExport[] = []
  start: number | null = null
  readonly elements: model.ElementSegment[] = []
  dataCount: number | null = null
  readonly bodies: model.ByteRange[] = []
  readonly data: model.DataSegment[] = []

  constructor(bytes: Uint8Array) {
    this.bytes = bytes
  }
}

/**
 * Decodes and validates everything except the function bodies, following the WebAssembly core specification, chapter 5
 * (binary format) and the module part of chapter 3 (validation).
 *
 * @throws AskeeError `wasm/*`
 */
export function decodeModule(bytes: Uint8Array): model.Module {
  const reader = readHeader(bytes)
  const draft = new Draft(bytes)
  let last = -1
  while (!reader.atEnd) {
    const offset = reader.pos
    const id = reader.u8()
    const size = reader.u32()
    if (size > reader.end - reader.pos)
      refuseModule('wasm/malformed', offset, 'section longer than the module')
    const section = new ByteReader(bytes, reader.pos, reader.pos + size)
    reader.skip(size)
    if (id === SECTION_ID.custom) {
      section.name(LIMITS.moduleBytes)
      continue
    }
    if (id === SECTION_ID.tag) refuseModule('wasm/exceptions', offset, 'tag section')
    if (id === 14) refuseModule('wasm/gc', offset, 'string section')
    const position = SECTION_ORDER.indexOf(id)
    if (position < 0) refuseModule('wasm/malformed', offset, `unknown section ${id}`)
    if (position <= last) refuseModule('wasm/malformed', offset, `section ${id} twice or out of order`)
    last = position
    readSection(id, section, draft)
    if (!section.atEnd) refuseModule('wasm/malformed', section.pos, `bytes after the end of section ${id}`)
  }
  const { bodies, dataCount, data } = draft
  checkBodyCount(draft, bodies.length, reader.pos)
  if (dataCount !== null && dataCount !== data.length)
    refuseModule('wasm/malformed', reader.pos, `data count ${dataCount} for ${data.length} segments`)
  return draft
}

/** Checks a module's size and header, and returns a reader at its first section. */
export function readHeader(bytes: Uint8Array): ByteReader {
  if (bytes.byteLength > LIMITS.moduleBytes)
    refuseModule('wasm/too-large', LIMITS.moduleBytes, `module of ${bytes.byteLength} bytes`)
  const reader = new ByteReader(bytes)
  for (const expected of MODULE_HEADER)
    if (reader.u8() !== expected) refuseModule('wasm/malformed', reader.pos - 1, 'not a WebAssembly 1 module')
  return reader
}

function readSection(id: number, reader: ByteReader, draft: Draft): void {
  const offset = reader.pos
  const each = (limit: number, what: string, readEntry: (reader: ByteReader, draft: Draft) => void): void => {
    const count = reader.count(limit, what)
    draft.raw.set(id, { count, start: reader.pos, end: reader.end })
    if (id === SECTION_ID.code) checkBodyCount(draft, count, offset)
    for (let index = 0; index < count; index++) readEntry(reader, draft)
  }
  const exportNames = new Set<string>()
  if (id === SECTION_ID.type) each(LIMITS.types, 'types', readType)
  else if (id === SECTION_ID.import) each(LIMITS.imports, 'imports', readImport)
  else if (id === SECTION_ID.function)
    each(LIMITS.functions - draft.functions.length, 'functions', readFunction)
  else if (id === SECTION_ID.table) each(LIMITS.functions, 'tables', readTable)
  else if (id === SECTION_ID.memory) each(LIMITS.functions, 'memories', readMemory)
  else if (id === SECTION_ID.global) each(LIMITS.globals - draft.globals.length, 'globals', readGlobal)
  else if (id === SECTION_ID.export)
    each(LIMITS.exports, 'exports', () => readExport(reader, draft, exportNames))
  else if (id === SECTION_ID.start) readStart(reader, draft)
  else if (id === SECTION_ID.element) each(LIMITS.elementSegments, 'element segments', readElementSegment)
  else if (id === SECTION_ID.dataCount) draft.dataCount = reader.u32()
  else if (id === SECTION_ID.code) each(LIMITS.functions, 'function bodies', readBody)
  else each(LIMITS.dataSegments, 'data segments', readDataSegment)
}

function readType(reader: ByteReader, draft: Draft): void {
  const offset = reader.pos
  const form = reader.u8()
  if (form !== 0x60) {
    if ([0x4d, 0x4e, 0x4f, 0x50, 0x5e, 0x5f].includes(form))
      refuseModule('wasm/gc', offset, 'type that is not a function')
    if (form === 0x65) refuseModule('wasm/threads', offset, 'shared type')
    refuseModule('wasm/malformed', offset, 'unknown form of type')
  }
  const readTypes = (limit: number, what: string): Uint8Array =>
    new Uint8Array(reader.count(limit, what)).map(() => readValueType(reader))
  const params = readTypes(LIMITS.params, 'parameters')
  draft.types.push({ params, results: readTypes(LIMITS.results, 'results') })
}

export function readValueType(reader: ByteReader): number {
  const byte = reader.u8()
  return isValueType(byte) ? byte : refuseType(byte, reader.pos - 1)
}

/** Reads the element type of a table or segment, and rejects anything but `funcref`. */
function readFunctionReferenceType(reader: ByteReader): void {
  const byte = reader.u8()
  if (byte !== 0x70) refuseType(byte, reader.pos - 1)
}

/** Reads the index of one of the module's `count` types or functions. */
function readIndex(reader: ByteReader, what: 'type' | 'function', count: number): number {
  const offset = reader.pos
  const index = reader.u32()
  return index < count ? index : refuseMissing(offset, `${what} ${index}`)
}

function readImport(reader: ByteReader, draft: Draft): void {
  const offset = reader.pos
  const module = reader.name(LIMITS.nameBytes)
  const name = reader.name(LIMITS.nameBytes)
  const kind = reader.u8()
  let typeIndex = 0
  if (kind === KIND.function) {
    typeIndex = readFunction(reader, draft)
    draft.importedFunctions++
  } else if (kind === KIND.table) readTable(reader, draft, true)
  else if (kind === KIND.memory) readMemory(reader, draft, true)
  else if (kind === KIND.global) readGlobal(reader, draft, true)
  else if (kind === KIND.tag) refuseModule('wasm/exceptions', reader.pos - 1, 'import of a tag')
  else refuseModule('wasm/malformed', reader.pos - 1, 'import of an unknown kind')
  draft.imports.push({ module, name, kind, offset, typeIndex })
}

/** Reads the declaration of a function, and returns its type index. */
function readFunction(reader: ByteReader, draft: Draft): number {
  const type = readIndex(reader, 'type', draft.types.length)
  draft.functions.push(type)
  return type
}

function readTable(reader: ByteReader, draft: Draft, imported = false): void {
  if (reader.bytes[reader.pos] === 0x40) refuseModule('wasm/gc', reader.pos, 'table with an initial value')
  readFunctionReferenceType(reader)
  const table = readLimits(reader, 'table', imported)
  if (table.min > LIMITS.tableElements) {
    const text = `table of ${table.min} elements, at most ${LIMITS.tableElements} allowed,`
    refuseModule('wasm/too-large', table.offset, text)
  }
  if (draft.table !== null) refuseModule('wasm/reference-types', table.offset, 'a second table')
  draft.table = table
}

function readMemory(reader: ByteReader, draft: Draft, imported = false): void {
  const memory = readLimits(reader, 'memory', imported)
  if (draft.memory !== null) refuseModule('wasm/multi-memory', memory.offset, 'a second memory')
  draft.memory = memory
}

function readLimits(reader: ByteReader, what: 'memory' | 'table', imported: boolean): model.SizeLimits {
  const offset = reader.pos
  const flags = reader.u8()
  if (flags === 2 || flags === 3) refuseModule('wasm/threads', offset, `shared ${what}`)
  if (flags >= 4 && flags <= 7) refuseModule('wasm/memory64', offset, `64-bit ${what}`)
  if (flags > 1) refuseModule('wasm/malformed', offset, `unknown limits of a ${what}`)
  const min = reader.u32()
  const max = flags === 1 ? reader.u32() : null
  if (what === 'memory' && Math.max(min, max ?? 0) > LIMITS.memoryPages)
    refuseModule('wasm/invalid', offset, 'memory of more than 4 GiB')
  if (min > (max ?? min)) refuseModule('wasm/invalid', offset, `${what} with a minimum above its maximum`)
  return { min, max, imported, offset }
}

function readGlobal(reader: ByteReader, draft: Draft, imported = false): void {
  const type = readValueType(reader)
  const mutability = reader.u8()
  if (mutability === 2 || mutability === 3) refuseModule('wasm/threads', reader.pos - 1, 'shared global')
  if (mutability > 1) refuseModule('wasm/malformed', reader.pos - 1, 'unknown mutability')
  if (!imported) readConstantExpression(reader, type, draft.globals)
  draft.globals.push({ type, mutable: mutability === 1, imported })
}

function readExport(reader: ByteReader, draft: Draft, names: Set<string>): void {
  const offset = reader.pos
  const name = reader.name(LIMITS.nameBytes)
  if (names.has(name)) refuseModule('wasm/invalid', offset, 'two exports with the same name')
  names.add(name)
  const at = reader.pos
  const kind = reader.u8()
  const index = reader.u32()
  if (kind === KIND.tag) refuseModule('wasm/exceptions', at, 'export of a tag')
  const counts = [draft.functions.length, draft.table ? 1 : 0, draft.memory ? 1 : 0, draft.globals.length]
  const count = counts[kind] ?? refuseModule('wasm/malformed', at, 'export of an unknown kind')
  if (index >= count) refuseMissing(at, `export of index ${index}`)
  draft.exports.push({ name, kind, index, offset })
}

function readStart(reader: ByteReader, draft: Draft): void {
  const offset = reader.pos
  draft.start = reader.u32()
  const type = typeOfFunction(draft, draft.start)
  if (type === undefined) refuseModule('wasm/invalid', offset, 'start function that does not exist')
  if (type.params.length + type.results.length > 0)
    refuseModule('wasm/invalid', offset, 'start function with parameters or results')
}

/** Bits of the flags of an element segment. */
const PASSIVE_OR_DECLARATIVE = 1
const EXPLICIT_INDEX_OR_DECLARATIVE = 2
const EXPRESSIONS = 4

function readElementSegment(reader: ByteReader, draft: Draft): void {
  const offset = reader.pos
  const flags = reader.u32()
  if (flags > 7) refuseModule('wasm/malformed', offset, `element segment of unknown kind ${flags}`)
  let at: model.ConstantExpression | null = null
  if ((flags & PASSIVE_OR_DECLARATIVE) === 0) {
    const table = (flags & EXPLICIT_INDEX_OR_DECLARATIVE) === 0 ? 0 : reader.u32()
    if (table !== 0) refuseModule('wasm/invalid', offset, `element segment of table ${table}`)
    if (draft.table === null) refuseModule('wasm/invalid', offset, 'element segment without a table')
    at = readConstantExpression(reader, I32, draft.globals)
  }
  const hasExpressions = (flags & EXPRESSIONS) !== 0
  if ((flags & 3) !== 0) {
    if (hasExpressions) readFunctionReferenceType(reader)
    else if (reader.u8() !== 0)
      refuseModule('wasm/malformed', reader.pos - 1, 'element segment of unknown kind')
  }
  const items = new Int32Array(reader.count(LIMITS.elementItems, 'elements'))
  const { length } = draft.functions
  for (let index = 0; index < items.length; index++)
    items[index] = hasExpressions ? readElementItem(reader, length) : readIndex(reader, 'function', length)
  draft.elements.push({ offset, flags, at, items })
}

/** Reads an element expression (`ref.func` or `ref.null`), and returns the function index, or −1 for null. */
function readElementItem(reader: ByteReader, functionCount: number): number {
  const offset = reader.pos
  const opcode = reader.u8()
  let index = -1
  if (opcode === 0xd2) index = readIndex(reader, 'function', functionCount)
  else if (opcode === 0xd0) readFunctionReferenceType(reader)
  else if (opcode === 0x23) refuseModule('wasm/reference-types', offset, 'element from a global')
  else if (opcode === 0xfb) refuseModule('wasm/gc', offset, 'garbage-collection instruction')
  else refuseModule('wasm/invalid', offset, 'element that is not a function reference')
  if (reader.u8() === 0x0b) return index
  return refuseModule('wasm/invalid', reader.pos - 1, 'element of more than one instruction')
}

function checkBodyCount(draft: Draft, count: number, offset: number): void {
  const defined = draft.functions.length - draft.importedFunctions
  if (count !== defined) refuseModule('wasm/malformed', offset, `${count} bodies for ${defined} functions`)
}

function readBody(reader: ByteReader, draft: Draft): void {
  const offset = reader.pos
  const size = reader.u32()
  if (size > LIMITS.bodyBytes) refuseModule('wasm/too-large', offset, `function body of ${size} bytes`)
  reader.skip(size)
  draft.bodies.push({ start: reader.pos - size, end: reader.pos })
}

function readDataSegment(reader: ByteReader, draft: Draft): void {
  const offset = reader.pos
  const flags = reader.u32()
  if (flags > 2) refuseModule('wasm/malformed', offset, `data segment of unknown kind ${flags}`)
  let at: model.ConstantExpression | null = null
  if (flags !== 1) {
    const memory = flags === 2 ? reader.u32() : 0
    if (memory !== 0) refuseModule('wasm/multi-memory', offset, `data segment of memory ${memory}`)
    if (draft.memory === null) refuseModule('wasm/invalid', offset, 'data segment without a memory')
    at = readConstantExpression(reader, I32, draft.globals)
  }
  const length = reader.u32()
  reader.skip(length)
  draft.data.push({ offset, at, length })
}

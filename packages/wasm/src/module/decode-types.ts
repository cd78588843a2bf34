import type { ByteReader } from '../binary/reader.ts'
import { refuseModule } from '../errors.ts'
import { ADMISSION_LIMITS } from '../limits.ts'
import { readLimits, readTable, readValueType } from './decode-shared.ts'
import type * as model from './model.ts'
import {
  EXTERNAL_KIND_FUNCTION,
  EXTERNAL_KIND_GLOBAL,
  EXTERNAL_KIND_MEMORY,
  EXTERNAL_KIND_TABLE,
  SECTION_ID,
} from './model.ts'

/** A module under construction while its sections are decoded. */
export class ModuleDraft implements model.Module {
  readonly bytes: Uint8Array
  readonly raw = new Map<number, model.RawSection>()
  readonly types: model.FunctionType[] = []
  readonly imports: model.ModuleImport[] = []
  readonly functions: number[] = []
  importedFunctions = 0
  table: model.SizeLimits | null = null
  memory: model.SizeLimits | null = null
  readonly globals: model.GlobalType[] = []
  readonly exports: model.ModuleExport[] = []
  start: model.Module['start'] = null
  readonly elements: model.ElementSegment[] = []
  dataCount: number | null = null
  readonly bodies: { start: number; end: number }[] = []
  readonly data: model.DataSegment[] = []

  constructor(bytes: Uint8Array) {
    this.bytes = bytes
  }

  keepRaw(id: number, count: number, reader: ByteReader): void {
    this.raw.set(id, { count, start: reader.pos, end: reader.end })
  }

  addTable(table: model.SizeLimits): void {
    if (this.table !== null) refuseModule('wasm/reference-types', table.offset, 'a second table')
    this.table = table
  }

  addMemory(memory: model.SizeLimits): void {
    if (this.memory !== null) refuseModule('wasm/multi-memory', memory.offset, 'a second memory')
    this.memory = memory
  }

  typeIndex(reader: ByteReader): number {
    const offset = reader.pos
    const index = reader.u32()
    if (index >= this.types.length)
      refuseModule('wasm/invalid', offset, `type ${index}, which does not exist,`)
    return index
  }

  mutability(reader: ByteReader): boolean {
    const offset = reader.pos
    const byte = reader.u8()
    if (byte === 2 || byte === 3) refuseModule('wasm/threads', offset, 'shared global')
    if (byte > 1) refuseModule('wasm/malformed', offset, 'unknown mutability')
    return byte === 1
  }
}

export function readTypeOrImportSection(id: number, reader: ByteReader, draft: ModuleDraft): void {
  if (id === SECTION_ID.type) readTypes(reader, draft)
  else readImports(reader, draft)
}

function readTypes(reader: ByteReader, draft: ModuleDraft): void {
  const count = reader.count(ADMISSION_LIMITS.types, 'types')
  draft.keepRaw(SECTION_ID.type, count, reader)
  for (let index = 0; index < count; index++) {
    const offset = reader.pos
    const form = reader.u8()
    if (form !== 0x60) {
      if ([0x4d, 0x4e, 0x4f, 0x50, 0x5e, 0x5f].includes(form)) {
        refuseModule('wasm/gc', offset, 'type that is not a function')
      }
      if (form === 0x65) refuseModule('wasm/threads', offset, 'shared type')
      refuseModule('wasm/malformed', offset, 'unknown form of type')
    }
    const params = readValueTypes(reader, ADMISSION_LIMITS.params, 'parameters')
    const results = readValueTypes(reader, ADMISSION_LIMITS.results, 'results')
    draft.types.push({ params, results })
  }
}

function readValueTypes(reader: ByteReader, limit: number, what: string): Uint8Array {
  const types = new Uint8Array(reader.count(limit, what))
  for (let index = 0; index < types.length; index++) types[index] = readValueType(reader)
  return types
}

function readImports(reader: ByteReader, draft: ModuleDraft): void {
  const count = reader.count(ADMISSION_LIMITS.imports, 'imports')
  draft.keepRaw(SECTION_ID.import, count, reader)
  for (let index = 0; index < count; index++) {
    const offset = reader.pos
    const module = reader.name(ADMISSION_LIMITS.nameBytes)
    const name = reader.name(ADMISSION_LIMITS.nameBytes)
    const at = reader.pos
    const kind = reader.u8()
    let typeIndex = 0
    if (kind === EXTERNAL_KIND_FUNCTION) {
      typeIndex = draft.typeIndex(reader)
      draft.functions.push(typeIndex)
      draft.importedFunctions++
    } else if (kind === EXTERNAL_KIND_TABLE) {
      draft.addTable(readTable(reader, 'imported'))
    } else if (kind === EXTERNAL_KIND_MEMORY) {
      draft.addMemory(readLimits(reader, 'memory', 'imported'))
    } else if (kind === EXTERNAL_KIND_GLOBAL) {
      const type = readValueType(reader)
      draft.globals.push({ type, mutable: draft.mutability(reader), imported: true })
    } else if (kind === 4) {
      refuseModule('wasm/exceptions', at, 'import of a tag')
    } else {
      refuseModule('wasm/malformed', at, 'import of an unknown kind')
    }
    draft.imports.push({ module, name, kind, offset, typeIndex })
  }
}

import { withSections } from '../binary/sections.ts'
import { ByteWriter } from '../binary/writer.ts'
import { OP } from '../instrument/sequences.ts'
import { I64 } from '../opcodes/types.ts'
import { type FunctionType, type Module, type ModuleExport, SECTION_ID } from './model.ts'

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
  const contents = new Map<number, Uint8Array>()
  /** Writes a section with the module's existing entries, followed by the new ones. */
  const append = <T>(
    id: number,
    entries: readonly T[],
    write: (out: ByteWriter, entry: T) => void,
    own = rawEntries(module, id),
  ): void => {
    const out = new ByteWriter(own.bytes.byteLength + 4096).u32(own.count + entries.length).bytes(own.bytes)
    for (const entry of entries) write(out, entry)
    contents.set(id, out.view())
  }
  append(SECTION_ID.type, types, (out, { params, results }) =>
    out.u8(0x60).u32(params.length).bytes(params).u32(results.length).bytes(results),
  )
  append(SECTION_ID.global, globals, (out, type) =>
    out.bytes([type, 1, type === I64 ? OP.i64Const : OP.i32Const, 0, OP.end]),
  )
  append(SECTION_ID.function, functions, (out, { type }) => out.u32(type))
  append(
    SECTION_ID.export,
    exports,
    (out, { name, kind, index }) => out.name(name).u8(kind).u32(index),
    NO_ENTRIES,
  )
  append(
    SECTION_ID.code,
    functions,
    (out, { body }) => out.u32(body.byteLength).bytes(body),
    code && { count: module.bodies.length, bytes: code },
  )
  if (start !== undefined) contents.set(SECTION_ID.start, new ByteWriter(8).u32(start).view())
  return withSections(module.bytes, contents)
}

const NO_ENTRIES = { count: 0, bytes: new Uint8Array(0) }

function rawEntries({ raw, bytes }: Module, id: number): { count: number; bytes: Uint8Array } {
  const section = raw.get(id)
  return section === undefined
    ? NO_ENTRIES
    : { count: section.count, bytes: bytes.subarray(section.start, section.end) }
}

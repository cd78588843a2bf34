import { joinParts } from '../binary/chunked-writer.ts'
import { encodeSection } from '../binary/sections.ts'
import { ByteWriter } from '../binary/writer.ts'
import { DEEP_STACK_EXPORT } from '../constants.ts'
import { quoteName, refuseModule } from '../errors.ts'
import { OP } from '../instrument/sequences.ts'
import { lowerCode } from '../lower/module.ts'
import { lowerSections } from '../lower/sections.ts'
import { decodeModule } from '../module/decode.ts'
import { encodeElementSection, extendModule, rawEntries } from '../module/extend.ts'
import {
  type FunctionType,
  findExport,
  KIND,
  MODULE_HEADER,
  type Module,
  type ModuleImport,
  NO_TYPES,
  SECTION_ID,
  signatureKey,
  typeOfFunction,
} from '../module/model.ts'
import { I32 } from '../opcodes/types.ts'
import { writeRemappedBodies } from './bodies.ts'
import { encodeIntegerGlobal, nameMemoryGuard, withMemorySize, withSparePages } from './spare-pages.ts'

/** How a library is linked into a program. Names refer to functions unless stated otherwise. */
export interface LinkPlan {
  /** The import module that the library's exports replace. */
  readonly provides: string
  /** The program's entry point, which the library imports as `program.start`. */
  readonly start: string
  /** The library's export that becomes `run`. */
  readonly run: string
  /** The imported function that the program calls to exit. */
  readonly exit: string
  /** The name of the library's exported i32 global that is set to 1 when the program calls `exit`. */
  readonly ended: string
  /** Further imports of the program, as `module.name`, that are replaced by functions that return −1. */
  readonly stubs?: readonly string[]
  /** The library's exports that replace memory.size and memory.grow in the program. */
  readonly memory: { readonly size: string; readonly grow: string }
  /** Pages of 64 KiB that program and library may have together. */
  readonly maxPages: number
  /**
   * Raises the initial memory to this size. Program and library see the added pages only as they grow their memory. With 0,
   * `withMemorySize` can do that later.
   */
  readonly initialPages?: number
  /**
   * The name of the library's exported i32 global that is initialized to `maxPages`. If this name is given, the linked module
   * exports the memory guard `memory_guard_<maxPages>`. That export declares that the module traps when it is refused memory
   * below `maxPages` (docs/reference/protocol/leases.md, "Long campaigns").
   */
  readonly guard?: string
  /** The program traps if its stack pointer, global 0, falls below this address. */
  readonly stackLimit?: number | undefined
}

/**
 * Statically links a program with the library whose functions it imports. Both use the program's memory; the library has no
 * memory or table of its own. After a call of `plan.exit`, every function on the stack returns, so the task ends without a
 * trap. The program's exceptions are rewritten first, as by `lowerModule`.
 *
 * @throws AskeeError `wasm/*` if the program is malformed, lacks `plan.start`, or imports something that the library lacks
 */
export function linkLibrary(program: Uint8Array, library: Uint8Array, plan: LinkPlan): Uint8Array {
  const { initialPages, maxPages } = plan
  if (initialPages)
    return withMemorySize(linkLibrary(program, library, { ...plan, initialPages: 0 }), initialPages, maxPages)
  const { own, flag } = lowerProgram(program, plan)
  const stubs = own.imports.filter(({ module, name }) => plan.stubs?.includes(`${module}.${name}`))
  const stubbed = withStubs(decodeModule(library), own, stubs)
  const linked = initialPages === undefined ? stubbed : withSparePages(stubbed)
  const kept = own.imports.filter((one) => one.module !== plan.provides && !stubs.includes(one))
  const added = linked.imports.filter(({ module }) => module !== 'program')
  const indexOf = mapFunctionIndices(own, linked, kept, added, plan)
  const libraryFunction = (name: string): number => indexOf.library(exported(linked, name))

  const out = new ByteWriter().bytes(MODULE_HEADER)
  /** Writes a section with the entries of all `modules`, followed by the encoded entries in `more`. */
  const concatenate = (id: number, modules: Module[], more: Uint8Array[] = []): void => {
    const parts = modules.map((module) => rawEntries(module, id))
    const content = new ByteWriter().u32(parts.reduce((sum, { count }) => sum + count, more.length))
    for (const entries of [...parts.map(({ bytes }) => bytes), ...more]) content.bytes(entries)
    out.section(id, content.view())
  }
  concatenate(SECTION_ID.type, [own, linked])
  const imports = new ByteWriter().u32(kept.length + added.length)
  own.imports.forEach((one, index) => {
    const end = own.imports[index + 1]?.offset ?? own.raw.get(SECTION_ID.import)?.end
    if (kept.includes(one)) imports.range(own.bytes, one.offset, end as number)
  })
  const firstType = own.types.length
  for (const { module, name, typeIndex } of added) {
    imports.name(module).name(name).u8(KIND.function)
    imports.u32(firstType + typeIndex)
  }
  out.section(SECTION_ID.import, imports.view())
  const bodyCount = own.bodies.length + linked.bodies.length
  const functions = new ByteWriter().u32(bodyCount)
  for (const type of own.functions.slice(own.importedFunctions)) functions.u32(type)
  for (const type of linked.functions.slice(linked.importedFunctions)) functions.u32(firstType + type)
  out.section(SECTION_ID.function, functions.view())
  if (own.raw.has(SECTION_ID.table)) concatenate(SECTION_ID.table, [own])
  if (own.memory !== null && !own.memory.imported) {
    const memory = new ByteWriter().u32(1).u8(1).u32(own.memory.min).u32(maxPages)
    out.section(SECTION_ID.memory, memory.view())
  }
  // Append an i32 constant global that replaces `plan.guard`.
  const limit = encodeIntegerGlobal(maxPages, false)
  concatenate(SECTION_ID.global, [own, linked], plan.guard === undefined ? [] : [limit])
  out.section(SECTION_ID.export, encodeExports(own, libraryFunction(plan.run), plan))
  if (own.start !== null)
    out.section(SECTION_ID.start, new ByteWriter().u32(indexOf.program(own.start)).view())
  if (own.elements.length > 0) out.section(SECTION_ID.element, encodeElementSection(own, indexOf.program))
  if (own.dataCount !== null) out.section(SECTION_ID.dataCount, new ByteWriter().u32(own.dataCount).view())

  const code = new ByteWriter(own.bytes.byteLength + library.byteLength).u32(bodyCount)
  const ended = exported(linked, plan.ended, KIND.global)
  const memory = { size: libraryFunction(plan.memory.size), grow: libraryFunction(plan.memory.grow) }
  const { stackLimit } = plan
  writeRemappedBodies(code, own, { call: indexOf.program, global: (index) => index, memory, stackLimit })
  const guard = plan.guard === undefined ? -1 : exported(linked, plan.guard, KIND.global)
  const global = (index: number): number =>
    index === ended ? flag : own.globals.length + (index === guard ? linked.globals.length : index)
  writeRemappedBodies(code, linked, { call: indexOf.library, global, memory: null })
  const { count, bytes } = rawEntries(own, SECTION_ID.data)
  const data = encodeSection(SECTION_ID.data, [new ByteWriter(8).u32(count).view(), bytes])
  return joinParts([
    out.view(),
    ...encodeSection(SECTION_ID.code, code.view()),
    ...(own.raw.has(SECTION_ID.data) ? data : []),
  ])
}

/** Rewrites the program without exception instructions. `flag` is the index of the global that signals an exit or exception. */
function lowerProgram(program: Uint8Array, plan: LinkPlan): { own: Module; flag: number } {
  const { module, tags } = lowerSections(program)
  const exits = module.imports
    .filter(({ kind }) => kind === KIND.function)
    .flatMap((one, index) => (one.module === plan.provides && one.name === plan.exit ? [index] : []))
  const command = convertReactorToCommand(module, plan.start, exits[0])
  return { own: decodeModule(lowerCode({ module: command, tags }, exits)), flag: module.globals.length }
}

/**
 * Converts a WASI reactor (a module without `_start`) into a WASI command, if the reactor exports `run() -> i32`. Some language
 * runtimes are built that way. The added export `start` calls `_initialize` if present, then calls `run`, and passes the result
 * to the import `exit`. Other modules are returned unchanged.
 */
function convertReactorToCommand(module: Module, start: string, exit: number | undefined): Module {
  const run = findExport(module, 'run')
  if (run === undefined || exit === undefined || findExport(module, start) !== undefined) return module
  if (signatureKey(typeOfFunction(module, run)!) !== `>${I32}`) return module
  const body = new ByteWriter(32).u8(0)
  for (const callee of [findExport(module, '_initialize'), run, exit])
    if (callee !== undefined) body.op(OP.call, callee)
  const type = { params: NO_TYPES, results: NO_TYPES }
  return withExportedFunctions(module, [{ name: start, type }], body.u8(OP.end).view())
}

/** Adds a function that returns −1 to the library for each import in `stubs`. These imports must have a single i32 result. */
function withStubs(library: Module, own: Module, stubs: readonly ModuleImport[]): Module {
  if (stubs.length === 0) return library
  const added = stubs.map(({ name, typeIndex }) => ({ name, type: own.types[typeIndex]! }))
  return withExportedFunctions(
    library,
    added,
    new ByteWriter(8).u8(0).u8(OP.i32Const).s32(-1).u8(OP.end).view(),
  )
}

function withExportedFunctions(
  module: Module,
  added: { name: string; type: FunctionType }[],
  body: Uint8Array,
): Module {
  const first = module.functions.length
  const exports = added.map(({ name }, index) => ({ name, kind: KIND.function, index: first + index }))
  const functions = added.map((_, index) => ({ type: module.types.length + index, body }))
  const types = added.map(({ type }) => type)
  return decodeModule(
    extendModule(module, { types, globals: [], functions, exports: [...module.exports, ...exports] }),
  )
}

/** Returns the mappings from the old index of a function of the program or the library to its new index. */
function mapFunctionIndices(
  own: Module,
  linked: Module,
  kept: readonly ModuleImport[],
  added: readonly ModuleImport[],
  plan: LinkPlan,
): Record<'program' | 'library', (index: number) => number> {
  const keptFunctions = kept.filter(({ kind }) => kind === KIND.function)
  const imported = keptFunctions.length + added.length
  const library = (index: number): number => {
    if (index >= linked.importedFunctions)
      return imported + own.bodies.length + index - linked.importedFunctions
    const at = added.indexOf(linked.imports[index] as ModuleImport)
    return at < 0 ? program(exported(own, plan.start)) : keptFunctions.length + at
  }
  const ofImports = own.imports
    .filter(({ kind }) => kind === KIND.function)
    .map((one) => {
      const at = keptFunctions.indexOf(one)
      return at >= 0 ? at : library(provided(own, linked, one))
    })
  const program = (index: number): number =>
    index < own.importedFunctions ? (ofImports[index] as number) : imported + index - own.importedFunctions
  return { program, library }
}

/** Returns the index of the library function that satisfies an import of the program. */
function provided(own: Module, linked: Module, { module, name, offset, typeIndex }: ModuleImport): number {
  const index = findExport(linked, name) ?? -1
  const type = typeOfFunction(linked, index)
  if (type !== undefined && signatureKey(type) === signatureKey(own.types[typeIndex]!)) return index
  return refuseModule('wasm/unknown-import', offset, `import ${quoteName(`${module}.${name}`)}`)
}

function exported(module: Module, name: string, kind: number = KIND.function): number {
  const index = findExport(module, name, kind)
  return index ?? refuseModule('wasm/missing-export', module.bytes.byteLength, `no export ${quoteName(name)}`)
}

/** Encodes the linked task's exports: `run`, the memory, and `DEEP_STACK_EXPORT`, because programs need a deep stack. */
function encodeExports(own: Module, run: number, plan: LinkPlan): Uint8Array {
  const memory = own.exports.some(({ name }) => name === 'memory')
  const names = ['run', DEEP_STACK_EXPORT]
  if (plan.guard !== undefined) names.push(nameMemoryGuard(plan.maxPages))
  const content = new ByteWriter().u32(names.length + (memory ? 1 : 0))
  if (memory) content.name('memory').u8(KIND.memory).u32(0)
  for (const name of names) content.name(name).u8(KIND.function).u32(run)
  return content.view()
}

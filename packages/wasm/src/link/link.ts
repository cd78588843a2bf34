import { ByteWriter } from '../binary/writer.ts'
import { DEEP_STACK_EXPORT } from '../constants.ts'
import { quoteName, refuseModule } from '../errors.ts'
import { encodeElementSection } from '../instrument/elements.ts'
import { lowerCode } from '../lower/module.ts'
import { lowerSections } from '../lower/sections.ts'
import { decodeModule } from '../module/decode.ts'
import { extendModule } from '../module/extend.ts'
import {
  EXTERNAL_KIND_FUNCTION,
  EXTERNAL_KIND_GLOBAL,
  type FunctionType,
  type Module,
  type ModuleImport,
  SECTION_ID,
} from '../module/model.ts'
import { remapIndicesInBodies } from './bodies.ts'
import { convertReactorToCommand } from './reactor.ts'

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
   * The name of the library's exported i32 global that is initialized to `maxPages`. If this name is given, the linked module
   * exports the memory guard `memory_guard_<maxPages>`. That export declares that the module traps when it is refused memory
   * below `maxPages` (docs/reference/protocol.md, "Long campaigns").
   */
  readonly guard?: string
}

const HEADER = [0x00, 0x61, 0x73, 0x6d, 0x01, 0x00, 0x00, 0x00]
/** The module name under which the library imports from the program. */
const PROGRAM = 'program'

/**
 * Statically links a program with the library whose functions it imports. Both use the program's memory; the library has no
 * memory or table of its own. After a call of `plan.exit`, every function on the stack returns, so the task ends without a
 * trap. The program's exceptions are rewritten first, as by `lowerModule`.
 *
 * @throws AskeeError `wasm/*` if the program is malformed, lacks `plan.start`, or imports something that the library lacks
 */
export function linkLibrary(program: Uint8Array, library: Uint8Array, plan: LinkPlan): Uint8Array {
  const { own, flag } = lowerProgram(program, plan)
  const stubs = own.imports.filter(({ module, name }) => plan.stubs?.includes(`${module}.${name}`))
  const linked = withStubs(decodeModule(library), own, stubs)
  const kept = own.imports.filter((one) => one.module !== plan.provides && !stubs.includes(one))
  const added = linked.imports.filter(({ module }) => module !== PROGRAM)
  const names = indices(own, linked, kept, added, plan)

  const out = new ByteWriter(own.bytes.byteLength + library.byteLength + 1024).bytes(HEADER)
  joined(out, SECTION_ID.type, own, linked)
  const imports = new ByteWriter().u32(kept.length + added.length)
  own.imports.forEach((one, index) => {
    const end = own.imports[index + 1]?.offset ?? own.raw.get(SECTION_ID.import)?.end
    if (kept.includes(one)) imports.range(own.bytes, one.offset, end as number)
  })
  for (const { module, name, typeIndex } of added)
    imports
      .name(module)
      .name(name)
      .u8(EXTERNAL_KIND_FUNCTION)
      .u32(typeIndex + own.types.length)
  out.section(SECTION_ID.import, imports.view())
  const functions = new ByteWriter().u32(own.bodies.length + linked.bodies.length)
  for (const type of own.functions.slice(own.importedFunctions)) functions.u32(type)
  for (const type of linked.functions.slice(linked.importedFunctions)) functions.u32(type + own.types.length)
  out.section(SECTION_ID.function, functions.view())
  copied(out, SECTION_ID.table, own)
  if (own.memory !== null && !own.memory.imported)
    out.section(
      SECTION_ID.memory,
      new ByteWriter().u32(1).u8(1).u32(own.memory.min).u32(plan.maxPages).view(),
    )
  // Append an i32 constant global that replaces `plan.guard`.
  const limit = new ByteWriter().u8(0x7f).u8(0).u8(0x41).s64(BigInt(plan.maxPages)).u8(0x0b).view()
  joined(out, SECTION_ID.global, own, linked, plan.guard === undefined ? [] : [limit])
  writeExports(out, own, names.library(exported(linked, plan.run, EXTERNAL_KIND_FUNCTION)), plan)
  if (own.start !== null)
    out.section(SECTION_ID.start, new ByteWriter().u32(names.program(own.start.index)).view())
  if (own.elements.length > 0) out.section(SECTION_ID.element, encodeElementSection(own, names.program))
  if (own.dataCount !== null) out.section(SECTION_ID.dataCount, new ByteWriter().u32(own.dataCount).view())
  writeCode(out, own, linked, names, plan, flag)
  copied(out, SECTION_ID.data, own)
  return out.view().slice()
}

/**
 * Rewrites the program without exception instructions. Also returns the index of the global that signals an exit or
 * exception.
 */
function lowerProgram(program: Uint8Array, plan: LinkPlan): { own: Module; flag: number } {
  const { module, tags } = lowerSections(program)
  const exits = module.imports
    .filter(({ kind }) => kind === EXTERNAL_KIND_FUNCTION)
    .flatMap((one, index) => (one.module === plan.provides && one.name === plan.exit ? [index] : []))
  const command = convertReactorToCommand(module, plan.start, exits[0])
  return { own: decodeModule(lowerCode({ module: command, tags }, exits)), flag: module.globals.length }
}

/**
 * Returns the library with one extra function for each import in `stubs`. Each extra function returns −1, so each of these
 * imports must have a single i32 result.
 */
function withStubs(library: Module, own: Module, stubs: readonly ModuleImport[]): Module {
  if (stubs.length === 0) return library
  const body = new ByteWriter(8).u8(0).u8(0x41).s32(-1).u8(0x0b).view()
  const exports = stubs.map(({ name }, index) => ({
    name,
    kind: EXTERNAL_KIND_FUNCTION,
    index: library.functions.length + index,
  }))
  return decodeModule(
    extendModule(library, {
      types: stubs.map(({ typeIndex }) => own.types[typeIndex] as FunctionType),
      globals: [],
      functions: stubs.map((_, index) => ({ type: library.types.length + index, body })),
      exports: [...library.exports, ...exports],
    }),
  )
}

interface Names {
  /** Maps a function's old index to its new one. */
  readonly program: (index: number) => number
  readonly library: (index: number) => number
}

function indices(
  own: Module,
  linked: Module,
  kept: readonly ModuleImport[],
  added: readonly ModuleImport[],
  plan: LinkPlan,
): Names {
  const keptFunctions = kept.filter(({ kind }) => kind === EXTERNAL_KIND_FUNCTION)
  const imported = keptFunctions.length + added.length
  const library = (index: number): number => {
    if (index >= linked.importedFunctions)
      return imported + own.bodies.length + index - linked.importedFunctions
    const at = added.indexOf(linked.imports[index] as ModuleImport)
    return at < 0 ? program(exported(own, plan.start, EXTERNAL_KIND_FUNCTION)) : keptFunctions.length + at
  }
  const ofImports = own.imports
    .filter(({ kind }) => kind === EXTERNAL_KIND_FUNCTION)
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
  const found = linked.exports.find((one) => one.name === name && one.kind === EXTERNAL_KIND_FUNCTION)
  const type = linked.types[linked.functions[found?.index ?? -1] ?? -1]
  if (found === undefined || !sameType(type, own.types[typeIndex])) {
    return refuseModule('wasm/unknown-import', offset, `import ${quoteName(`${module}.${name}`)}`)
  }
  return found.index
}

function sameType(a: FunctionType | undefined, b: FunctionType | undefined): boolean {
  return a?.params.join() === b?.params.join() && a?.results.join() === b?.results.join()
}

function exported(module: Module, name: string, kind: number): number {
  const found = module.exports.find((one) => one.name === name && one.kind === kind)
  return (
    found?.index ??
    refuseModule('wasm/missing-export', module.bytes.byteLength, `no export ${quoteName(name)}`)
  )
}

/** Writes the linked task's exports: `run`, the memory, and `DEEP_STACK_EXPORT`, because ordinary programs need a deep stack. */
function writeExports(out: ByteWriter, own: Module, run: number, plan: LinkPlan): void {
  const memory = own.exports.some(({ name }) => name === 'memory')
  const names = [
    'run',
    DEEP_STACK_EXPORT,
    ...(plan.guard === undefined ? [] : [`memory_guard_${plan.maxPages}`]),
  ]
  const content = new ByteWriter().u32(names.length + (memory ? 1 : 0))
  if (memory) content.name('memory').u8(2).u32(0)
  for (const name of names) content.name(name).u8(EXTERNAL_KIND_FUNCTION).u32(run)
  out.section(SECTION_ID.export, content.view())
}

function writeCode(
  out: ByteWriter,
  own: Module,
  linked: Module,
  names: Names,
  plan: LinkPlan,
  flag: number,
): void {
  const { length } = own.globals
  const ended = exported(linked, plan.ended, EXTERNAL_KIND_GLOBAL)
  const memoryFunction = (name: string): number =>
    names.library(exported(linked, name, EXTERNAL_KIND_FUNCTION))
  const program = remapIndicesInBodies(own, {
    call: names.program,
    global: (index) => index,
    memory: { size: memoryFunction(plan.memory.size), grow: memoryFunction(plan.memory.grow) },
  })
  const guard = plan.guard === undefined ? -1 : exported(linked, plan.guard, EXTERNAL_KIND_GLOBAL)
  const library = remapIndicesInBodies(linked, {
    call: names.library,
    global: (index) => (index === ended ? flag : length + (index === guard ? linked.globals.length : index)),
    memory: null,
  })
  const code = new ByteWriter(program.length + library.length + 16)
  code
    .u32(own.bodies.length + linked.bodies.length)
    .bytes(program.view())
    .bytes(library.view())
  out.section(SECTION_ID.code, code.view())
}

/** Concatenates the entries of a section from both modules. */
function joined(
  out: ByteWriter,
  id: number,
  own: Module,
  linked: Module,
  more: readonly Uint8Array[] = [],
): void {
  const raws = [own, linked].map((module) => ({ module, raw: module.raw.get(id) }))
  const content = new ByteWriter().u32(raws.reduce((sum, { raw }) => sum + (raw?.count ?? 0), more.length))
  for (const { module, raw } of raws) if (raw !== undefined) content.range(module.bytes, raw.start, raw.end)
  for (const entry of more) content.bytes(entry)
  out.section(id, content.view())
}

function copied(out: ByteWriter, id: number, { bytes, raw }: Module): void {
  const section = raw.get(id)
  if (section === undefined) return
  out.section(id, new ByteWriter().u32(section.count).range(bytes, section.start, section.end).view())
}

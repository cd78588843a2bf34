/** Derives the small form of the default Python runtime: "Omitted packages" in docs/internals/execution.md. */
import { ByteReader } from '../binary/reader.ts'
import { encodeSection, withSections } from '../binary/sections.ts'
import { ByteWriter } from '../binary/writer.ts'
import { OP } from '../instrument/sequences.ts'
import { createOpcodeFilter, walkInstructions } from '../link/instructions.ts'
import { readLocalGroups, skipExtensionImmediates } from '../lower/instructions.ts'
import { type ModuleFunctions, readFunctions } from '../lower/sections.ts'
import { encodeCodeSection } from '../module/extend.ts'
import { KIND, SECTION_ID } from '../module/model.ts'
import { iterateFunctionNames } from '../module/names.ts'
import { EVALUATE } from '../module/snapshot-entry.ts'

/** The linker keeps the functions of each package together. A range ends before its second name. */
const OMITTED_RANGES: readonly (readonly [first: string, next: string])[] = [
  // pandas and Pillow.
  ['PyInit__cyutility', 'kiwisolver::Constraint::Ready()'],
  // Matplotlib and ContourPy.
  ['PyInit__c_internal_utils', 'PyInit__regex'],
  // SciPy, scikit-learn and statsmodels.
  ['PyInit_scipy__cyutility', 'agg::curve3_inc::init(double, double, double, double, double, double)'],
  // The libraries of those packages, from LAPACK to LIBSVM. NumPy calls its part of LAPACK directly.
  ['sgeevx_', 'exsltRegisterAll'],
]
/** C++ functions that all packages share, wherever the linker has put them, and the destructors that run at exit. */
const SHARED = /^(?:std::(?!__2::(?:__function|__shared_ptr_emplace))|__cxx_global_array_dtor)|::~/
const CALLS = createOpcodeFilter(OP.call, OP.block, OP.loop, OP.if)
const TRAP = Uint8Array.of(0, OP.unreachable, OP.end)
const FUNCTION_NAMES = 1

/**
 * Replaces the functions that only the large packages reach with stubs. The memory, the table and all indices stay the same, so
 * both forms accept the same snapshots. A task runs the same code in both until it calls a stub, which ends it.
 * @param exitCode the exit code of such a task
 * @throws Error if the module is not that runtime
 */
export function withoutLargePackages(runtime: Uint8Array, exitCode: number): Uint8Array {
  const module = readFunctions(runtime)
  const names: string[] = []
  for (const { index, name } of iterateFunctionNames(runtime)) names[index] = name
  const indexOf = (name: string): number => {
    const index = names.indexOf(name)
    if (index < 0) throw new Error(`expected a function ${name} in the Python runtime`)
    return index
  }
  const ranges = OMITTED_RANGES.map(([first, next]) => [indexOf(first), indexOf(next)] as const)
  const isOmitted = (index: number): boolean =>
    ranges.some(([first, next]) => index >= first && index < next) && !SHARED.test(names[index] ?? '')
  const inTable = new Set(module.elements.flatMap(({ items }) => Array.from(items)))
  const kept = findCalledFunctions(module, [
    ...module.exports.filter(({ kind }) => kind === KIND.function).map(({ index }) => index),
    ...inTable.values().filter((index) => !isOmitted(index)),
    indexOf(EVALUATE),
  ])

  const imports = module.imports.filter(({ kind }) => kind === KIND.function).map(({ name }) => name)
  const exit = new ByteWriter().u8(0).u8(OP.i32Const).s32(exitCode).op(OP.call, imports.indexOf('proc_exit'))
  const exitStub = exit.u8(OP.unreachable).u8(OP.end).view()
  // Nothing can call an omitted function that is not in the table.
  const stubOf = (index: number): Uint8Array => (inTable.has(index) ? exitStub : TRAP)
  const code = encodeCodeSection(module, (index) => (kept.has(index) ? undefined : stubOf(index)))
  // `withSnapshotEntry` needs this one name.
  const named = new ByteWriter().u32(1).u32(indexOf(EVALUATE)).name(EVALUATE)
  const nameSection = new ByteWriter().name('name').section(FUNCTION_NAMES, named.view())
  const custom = encodeSection(SECTION_ID.custom, nameSection.view())
  return withSections(runtime, new Map([[SECTION_ID.code, code]]), custom)
}

/** Returns the `roots` and every function that they reach by direct calls. */
function findCalledFunctions(module: ModuleFunctions, roots: readonly number[]): Set<number> {
  const found = new Set(roots)
  for (const index of found) {
    const body = module.bodies[index - module.importedFunctions]
    if (body === undefined) continue
    const reader = new ByteReader(module.bytes, body.start, body.end)
    readLocalGroups(reader)
    const visit = (opcode: number): boolean => {
      if (opcode !== OP.call) return skipExtensionImmediates(reader, opcode)
      found.add(reader.u32())
      return true
    }
    walkInstructions(reader, visit, CALLS)
  }
  return found
}

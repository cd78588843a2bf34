import { DEEP_STACK_BUDGET, STACK_BUDGET } from '../constants.ts'
import { ABI_IMPORTS, type AdmittedModuleInfo } from '../module/admission.ts'
import type { AddedGlobal } from '../module/extend.ts'
import { type FunctionType, KIND, type Module } from '../module/model.ts'
import { I32, I64 } from '../opcodes/types.ts'
import type { InstrumentationGlobals } from './sequences.ts'
import { checkpointWordCount } from './words.ts'

/** A function that the pass appends. */
export type AddedFunction =
  | { readonly kind: 'import'; readonly type: number; readonly name: string; readonly target: number }
  | { readonly kind: 'entry'; readonly type: number; readonly target: number; readonly start: number | null }
  | { readonly kind: 'grow' | 'state-get' | 'state-set'; readonly type: number }

const MAX_FUEL = 0x7fff_ffff_ffff_ffffn

/** Everything that the pass adds to a module, decided before any function body is read. */
export interface InstrumentationPlan {
  readonly types: readonly FunctionType[]
  readonly functions: readonly AddedFunction[]
  /** Index of the first added function. */
  readonly firstFunction: number
  readonly wrappers: ReadonlyMap<number, number>
  readonly growWrapper: number | null
  readonly globals: readonly AddedGlobal[]
  readonly counters: InstrumentationGlobals
  /** Initial stack budget in bytes. */
  readonly stackBudget: number
  /** The global that records whether the start function has run. Null unless the wrapper of `run` or `step` calls it. */
  readonly startedGlobal: number | null
  readonly stateWordsGlobal: number | null
  /** The 64-bit words that a checkpoint saves. Each is a mutable global, or one lane of a vector. */
  readonly state: readonly { readonly global: number; readonly type: number; readonly lane: number }[]
  /** In a resumable task, the index of the global that holds the size of the saved stack frames. */
  readonly savedBytesGlobal: number | null
  /** Wrapper that is exported as `run` or `step`. Null for a module without the task interface. */
  readonly entryWrapper: number | null
}

/** Decides what the pass adds. `resumable` is set if a task with `run` is going to be converted to one with `step`. */
export function planInstrumentation(
  module: Module,
  admission: AdmittedModuleInfo,
  resumable: boolean,
): InstrumentationPlan {
  const types = [...module.types]
  const typeOf = (params: number[], results: number[]): number => internType(types, params, results)
  const task = admission.abi === 'askee'
  const functions: AddedFunction[] = []
  const firstFunction = module.functions.length
  const addFunction = (added: AddedFunction): number => firstFunction + functions.push(added) - 1
  const wrappers = new Map<number, number>()
  const imported = module.imports.filter(({ kind }) => kind === KIND.function)
  imported.forEach(({ name, typeIndex: type }, target) => {
    if (task && ABI_IMPORTS.has(name))
      wrappers.set(target, addFunction({ kind: 'import', type, name, target }))
  })
  const growWrapper = task ? addFunction({ kind: 'grow', type: typeOf([I32], [I32]) }) : null
  // An entry point may be an imported function; call its metered wrapper then.
  const metered = (index: number): number => wrappers.get(index) ?? index
  const start = task && module.start !== null ? metered(module.start) : null
  const entry = module.exports.find(({ name }) => name === admission.entry)?.index
  const entryWrapper =
    entry === undefined
      ? null
      : addFunction({ kind: 'entry', type: module.functions[entry]!, target: metered(entry), start })
  const stepwise = resumable || admission.entry === 'step'
  if (stepwise) {
    addFunction({ kind: 'state-get', type: typeOf([I32], [I64]) })
    addFunction({ kind: 'state-set', type: typeOf([I32, I64], []) })
  }
  internResultTypes(module, types)

  const stackBudget = admission.deepStack ? DEEP_STACK_BUDGET : STACK_BUDGET
  const globals: AddedGlobal[] = []
  const addGlobal = (type: number, initial = 0n, mutable = true): number =>
    module.globals.length + globals.push({ type, mutable, initial }) - 1
  const fuel = addGlobal(I64, MAX_FUEL)
  const stack = addGlobal(I32, BigInt(stackBudget))
  const startedGlobal = start === null ? null : addGlobal(I32)
  const yieldMarker = firstFunction + functions.length
  const slices = resumable
    ? { reserve: addGlobal(I64), globalCredit: addGlobal(I64), loopCredit: addGlobal(I64), yieldMarker }
    : null
  const savedBytesGlobal = resumable ? addGlobal(I32) : null
  const allGlobals = [...module.globals, ...globals]
  const state = [
    ...(stepwise ? module.globals.flatMap(({ mutable }, index) => (mutable ? [index] : [])) : []),
    ...(stepwise && startedGlobal !== null ? [startedGlobal] : []),
    ...(slices === null ? [] : [stack, slices.globalCredit, slices.loopCredit, savedBytesGlobal as number]),
  ].flatMap((global) => {
    const { type } = allGlobals[global]!
    return Array.from({ length: checkpointWordCount(type) }, (_, lane) => ({ global, type, lane }))
  })
  const stateWordsGlobal = stepwise ? addGlobal(I32, BigInt(state.length), resumable) : null
  return {
    types,
    functions,
    firstFunction,
    wrappers,
    growWrapper,
    globals,
    counters: { fuel, stack, slices },
    stackBudget,
    startedGlobal,
    stateWordsGlobal,
    state,
    savedBytesGlobal,
    entryWrapper,
  }
}

/** Returns the index of a function type, appending it if it is new. */
export function internType(types: FunctionType[], params: number[], results: number[]): number {
  const same = (a: Uint8Array, b: number[]): boolean => a.length === b.length && b.every((x, i) => a[i] === x)
  const found = types.findIndex((type) => same(type.params, params) && same(type.results, results))
  if (found >= 0) return found
  return types.push({ params: Uint8Array.from(params), results: Uint8Array.from(results) }) - 1
}

/** Adds a block type for each distinct result list of the functions that return several values. */
function internResultTypes(module: Module, types: FunctionType[]): void {
  const seen = new Set<string>()
  for (const { results } of module.types) {
    const key = results.join()
    if (results.length < 2 || seen.has(key)) continue
    seen.add(key)
    internType(types, [], [...results])
  }
}

/**
 * Returns a lookup from a function type to the block type with the same results. A block type is a type index for several
 * results, and otherwise a negative number that encodes the single result type or the empty type.
 */
export function createBlockTypeLookup(plan: InstrumentationPlan): (type: FunctionType) => number {
  const byResults = new Map<string, number>()
  plan.types.forEach((type, index) => {
    if (type.params.length === 0 && type.results.length > 1) byResults.set(type.results.join(), index)
  })
  return ({ results }) => (results.length > 1 ? byResults.get(results.join())! : (results[0] ?? 0x40) - 0x80)
}

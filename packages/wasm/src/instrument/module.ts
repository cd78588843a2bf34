import { totalLength } from '../binary/chunked-writer.ts'
import { ByteWriter } from '../binary/writer.ts'
import * as names from '../constants.ts'
import {
  type AddedGlobal,
  type Entries,
  encodeElementSection,
  encodeEntries,
  rawEntries,
  writeExport,
  writeGlobal,
  writeType,
} from '../module/extend.ts'
import { KIND, MODULE_HEADER, type Module, SECTION_ID } from '../module/model.ts'
import { type BranchHints, encodeBranchHints, findBranchHints } from '../resumable/branch-hints.ts'
import { checkInstrumentedSize, maxInstrumentedBytes } from './meter.ts'
import type { InstrumentationPlan } from './plan.ts'

/** The functions and globals that are added to make a task resumable. They follow those that `InstrumentationPlan` adds. */
export interface ResumableAdditions {
  readonly functionTypes: readonly number[]
  readonly globals: readonly AddedGlobal[]
  /** The function that is exported as `step`, instead of `run`. */
  readonly step: number
  /** Size in pages of the second memory, which holds saved stack frames. */
  readonly framePages: number
}

/** An encoded module whose large sections are not copied. */
export interface EncodedModule {
  /** Everything before the branch hints. */
  readonly head: Uint8Array
  readonly hints: BranchHints | null
  readonly bodyCount: number
  /** Chunks of whole function bodies, each with its length. */
  readonly code: readonly Uint8Array[]
  readonly data: Entries
}

/** Encodes the instrumented module, without the original's custom sections. */
export function writeInstrumentedModule(
  module: Module,
  plan: InstrumentationPlan,
  code: readonly Uint8Array[],
  resumable: ResumableAdditions | null,
): EncodedModule {
  const out = new ByteWriter().bytes(MODULE_HEADER)
  /** Copies a section of the original module and appends the `added` entries. An empty section is left out. */
  const copy = <T>(
    id: number,
    added: T[] = [],
    write: (out: ByteWriter, entry: T) => void = () => {},
  ): void => {
    const own = rawEntries(module, id)
    if (own.count + added.length > 0) out.section(id, encodeEntries(added, write, own))
  }
  const addedFunctions = [...plan.functions.map(({ type }) => type), ...(resumable?.functionTypes ?? [])]
  copy(SECTION_ID.type, plan.types.slice(module.types.length), writeType)
  copy(SECTION_ID.import)
  copy(SECTION_ID.function, addedFunctions, (content, type) => content.u32(type))
  copy(SECTION_ID.table)
  writeMemory(out, module, resumable?.framePages)
  copy(SECTION_ID.global, [...plan.globals, ...(resumable?.globals ?? [])], writeGlobal)
  out.section(SECTION_ID.export, encodeExports(module, plan, resumable?.step))
  // A task's start function runs in its first call, where it is charged.
  if (module.start !== null && plan.startedGlobal === null)
    out.section(SECTION_ID.start, new ByteWriter(8).u32(module.start).view())
  // The table must refer to the metered wrappers of imported functions.
  const metered = (index: number): number => plan.wrappers.get(index) ?? index
  if (plan.wrappers.size === 0) copy(SECTION_ID.element)
  else if (module.elements.length > 0) out.section(SECTION_ID.element, encodeElementSection(module, metered))
  if (module.dataCount !== null)
    out.section(SECTION_ID.dataCount, new ByteWriter(8).u32(module.dataCount).view())
  const encoded = {
    head: out.view(),
    hints: resumable && findBranchHints(code, module.importedFunctions),
    bodyCount: module.bodies.length + addedFunctions.length,
    code,
    data: rawEntries(module, SECTION_ID.data),
  }
  checkInstrumentedSize(
    totalLength(partsOf(encoded)),
    maxInstrumentedBytes(module, plan),
    module.bytes.byteLength,
  )
  return encoded
}

/** Returns the module's bytes, in order. */
export function partsOf({ head, hints, bodyCount, code, data }: EncodedModule): Uint8Array[] {
  const section = (id: number, content: readonly Uint8Array[]): Uint8Array[] => [
    new ByteWriter(8).u8(id).u32(totalLength(content)).view(),
    ...content,
  ]
  const vector = (id: number, count: number, entries: readonly Uint8Array[]): Uint8Array[] =>
    count === 0 ? [] : section(id, [new ByteWriter(8).u32(count).view(), ...entries])
  return [
    head,
    ...(hints === null ? [] : section(SECTION_ID.custom, encodeBranchHints(hints))),
    ...vector(SECTION_ID.code, bodyCount, code),
    ...vector(SECTION_ID.data, data.count, [data.bytes]),
  ]
}

/** Re-encodes the memory section, because the pass may have lowered the maximum. Writes nothing if the memory is imported. */
function writeMemory(out: ByteWriter, module: Module, framePages: number | undefined): void {
  const { memory } = module
  if (memory === null || !module.raw.has(SECTION_ID.memory)) return
  const content = new ByteWriter(16).u32(framePages === undefined ? 1 : 2)
  if (memory.max === null) content.u8(0).u32(memory.min)
  else content.u8(1).u32(memory.min).u32(memory.max)
  if (framePages !== undefined) content.u8(1).u32(framePages).u32(framePages)
  out.section(SECTION_ID.memory, content.view())
}

function encodeExports(module: Module, plan: InstrumentationPlan, step: number | undefined): Uint8Array {
  const exports = module.exports.map(({ name, kind, index }) => {
    if (kind !== KIND.function) return { name, kind, index }
    const entry = name === 'run' || name === 'step' ? plan.entryWrapper : null
    if (entry !== null && step !== undefined) return { name: 'step', kind, index: step }
    return { name, kind, index: entry ?? plan.wrappers.get(index) ?? index }
  })
  const add = (name: string, kind: number, index: number) => exports.push({ name, kind, index })
  const { fuel, stack, slices } = plan.counters
  add(names.FUEL_COUNTER_EXPORT, KIND.global, fuel)
  add(names.STACK_BUDGET_EXPORT, KIND.global, stack)
  if (slices !== null) add(names.FUEL_RESERVE_EXPORT, KIND.global, slices.reserve)
  if (plan.stateWordsGlobal !== null) add(names.STATE_WORD_COUNT_EXPORT, KIND.global, plan.stateWordsGlobal)
  plan.functions.forEach(({ kind }, index) => {
    if (kind === 'state-get') add(names.STATE_GETTER_EXPORT, KIND.function, plan.firstFunction + index)
    if (kind === 'state-set') add(names.STATE_SETTER_EXPORT, KIND.function, plan.firstFunction + index)
  })
  return encodeEntries(exports, writeExport)
}

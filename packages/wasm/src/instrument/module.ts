import { ByteWriter } from '../binary/writer.ts'
import {
  FUEL_COUNTER_EXPORT,
  FUEL_RESERVE_EXPORT,
  STACK_BUDGET_EXPORT,
  STATE_GETTER_EXPORT,
  STATE_SETTER_EXPORT,
  STATE_WORD_COUNT_EXPORT,
} from '../constants.ts'
import { type Module, SECTION_ID } from '../module/model.ts'
import { I64 } from '../opcodes/types.ts'
import { encodeBranchHints } from '../resumable/branch-hints.ts'
import { encodeElementSection } from './elements.ts'
import { checkInstrumentedSize, maxInstrumentedBytes } from './meter.ts'
import type { AddedGlobal, InstrumentationPlan } from './plan.ts'
import { OP } from './sequences.ts'

const HEADER = [0x00, 0x61, 0x73, 0x6d, 0x01, 0x00, 0x00, 0x00]

/** The functions and globals that are added to make a task resumable. They follow those that `InstrumentationPlan` adds. */
export interface ResumableAdditions {
  readonly functionTypes: readonly number[]
  readonly globals: readonly AddedGlobal[]
  /** The function that is exported as `step`, instead of `run`. */
  readonly step: number
  /** Size in pages of the second memory, which holds saved stack frames. */
  readonly framePages: number
}

/**
 * Encodes the instrumented module, without custom sections.
 * @param code the bodies of all functions, each with its length
 */
export function writeInstrumentedModule(
  module: Module,
  plan: InstrumentationPlan,
  code: Uint8Array,
  resumable: ResumableAdditions | null,
): Uint8Array {
  const out = new ByteWriter(module.bytes.byteLength + code.byteLength + 1024)
  const addedTypes = plan.types.slice(module.types.length)
  const addedFunctions = [...plan.functions.map(({ type }) => type), ...(resumable?.functionTypes ?? [])]
  out.bytes(HEADER)
  section(out, module, SECTION_ID.type, addedTypes.length, (add) => {
    for (const { params, results } of addedTypes) {
      add.u8(0x60).u32(params.length).bytes(params).u32(results.length).bytes(results)
    }
  })
  section(out, module, SECTION_ID.import, 0)
  section(out, module, SECTION_ID.function, addedFunctions.length, (add) => {
    for (const type of addedFunctions) add.u32(type)
  })
  section(out, module, SECTION_ID.table, 0)
  writeMemory(out, module, resumable?.framePages)
  writeGlobals(out, module, [...plan.globals, ...(resumable?.globals ?? [])])
  writeExports(out, module, plan, resumable?.step)
  // A task's start function runs in its first call, where it is charged.
  if (module.start !== null && plan.startedGlobal === null) {
    out.section(SECTION_ID.start, new ByteWriter(8).u32(module.start.index).view())
  }
  writeElements(out, module, plan)
  if (module.dataCount !== null)
    out.section(SECTION_ID.dataCount, new ByteWriter(8).u32(module.dataCount).view())
  if (resumable !== null) out.section(SECTION_ID.custom, encodeBranchHints(code, module.importedFunctions))
  const bodies = module.bodies.length + addedFunctions.length
  if (bodies > 0) {
    const count = new ByteWriter(8).u32(bodies).view()
    out.u8(SECTION_ID.code).u32(count.byteLength + code.byteLength)
    out.bytes(count).bytes(code)
  }
  section(out, module, SECTION_ID.data, 0)
  checkInstrumentedSize(out.length, maxInstrumentedBytes(module, plan), module.bytes.byteLength)
  return out.view().slice()
}

/** Copies a section of the original module, and appends `added` entries. */
function section(
  out: ByteWriter,
  module: Module,
  id: number,
  added: number,
  append?: (writer: ByteWriter) => void,
): void {
  const raw = module.raw.get(id)
  const count = (raw?.count ?? 0) + added
  if (count === 0) return
  const content = new ByteWriter((raw === undefined ? 0 : raw.end - raw.start) + 64)
  content.u32(count)
  if (raw !== undefined) content.range(module.bytes, raw.start, raw.end)
  append?.(content)
  out.section(id, content.view())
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

function writeGlobals(out: ByteWriter, module: Module, globals: readonly AddedGlobal[]): void {
  section(out, module, SECTION_ID.global, globals.length, (add) => {
    for (const { type, mutable, initial } of globals) {
      add.u8(type).u8(mutable ? 1 : 0)
      add.u8(type === I64 ? OP.i64Const : OP.i32Const)
      add.s64(initial).u8(OP.end)
    }
  })
}

function writeExports(
  out: ByteWriter,
  module: Module,
  plan: InstrumentationPlan,
  step: number | undefined,
): void {
  const content = new ByteWriter()
  let count = 0
  const write = (name: string, kind: number, index: number): void => {
    content.name(name).u8(kind).u32(index)
    count++
  }
  for (const { name, kind, index } of module.exports) {
    const entry = kind === 0 && (name === 'run' || name === 'step') ? plan.entryWrapper : null
    const standIn = kind === 0 ? plan.wrappers.get(index) : undefined
    if (entry !== null && step !== undefined) write('step', kind, step)
    else write(name, kind, entry ?? standIn ?? index)
  }
  const { fuel, stack, slices } = plan.counters
  write(FUEL_COUNTER_EXPORT, 3, fuel)
  write(STACK_BUDGET_EXPORT, 3, stack)
  if (slices !== null) write(FUEL_RESERVE_EXPORT, 3, slices.reserve)
  if (plan.stateWordsGlobal !== null) write(STATE_WORD_COUNT_EXPORT, 3, plan.stateWordsGlobal)
  plan.functions.forEach(({ kind }, index) => {
    if (kind === 'state-get') write(STATE_GETTER_EXPORT, 0, plan.firstFunction + index)
    if (kind === 'state-set') write(STATE_SETTER_EXPORT, 0, plan.firstFunction + index)
  })
  out.section(SECTION_ID.export, new ByteWriter(content.length + 8).u32(count).bytes(content.view()).view())
}

/** Re-encodes the element section if functions were wrapped, so that the table refers to the metered wrappers. */
function writeElements(out: ByteWriter, module: Module, plan: InstrumentationPlan): void {
  if (plan.wrappers.size === 0) {
    section(out, module, SECTION_ID.element, 0)
    return
  }
  if (module.elements.length === 0) return
  const indexOf = (index: number): number => plan.wrappers.get(index) ?? index
  out.section(SECTION_ID.element, encodeElementSection(module, indexOf))
}

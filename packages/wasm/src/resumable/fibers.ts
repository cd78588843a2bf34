import { ByteReader } from '../binary/reader.ts'
import { ByteWriter } from '../binary/writer.ts'
import { refuseModule } from '../errors.ts'
import { internType } from '../instrument/plan.ts'
import { EMPTY_BLOCK_TYPE, OP } from '../instrument/sequences.ts'
import { checkpointWordCount } from '../instrument/words.ts'
import { walkBody } from '../link/instructions.ts'
import { lowerCode } from '../lower/module.ts'
import { lowerSections } from '../lower/sections.ts'
import { decodeModule } from '../module/decode.ts'
import { extendModule } from '../module/extend.ts'
import { EXTERNAL_KIND_FUNCTION, type FunctionType, type Module } from '../module/model.ts'
import { I32, I64 } from '../opcodes/types.ts'
import { BodyValidator } from '../validate/body.ts'
import { emitFunctionVariant } from './emit.ts'
import { analyzeLiveness } from './liveness.ts'
import { lowerFunction } from './lower.ts'
import { DISPATCHER_INDEX_BITS, encodeDispatcher, type ResumeRuntimeIndices } from './runtime.ts'

/** Names of the exported functions that implement fibers (cooperative threads). {@link withFibers} removes these exports. */
export interface FiberPlan {
  /** Name of a stub `() -> ()`. Its generated body saves the stack frames of its callers, up to a function in `boundaries`. */
  readonly suspend: string
  /** Name of a stub `() -> i32`. Its generated body returns whether a fiber has suspended since the stub was last called. */
  readonly hasSuspended: string
  /**
   * Name of a stub `() -> ()`. Its generated body resumes one saved stack frame, and runs until that frame returns or suspends.
   */
  readonly resumeFrame: string
  /**
   * Name of the program's function that stores one i64 word of a saved stack frame. The function named by `loadWord` must
   * return the words in the order in which they were stored.
   */
  readonly saveWord: string
  readonly loadWord: string
  /**
   * Names of the functions at which unwinding stops: the scheduler, and functions that never suspend. Names that the module
   * does not export are ignored.
   */
  readonly boundaries: readonly string[]
}

/**
 * Lets a program switch between call stacks, for cooperative threads. Stack frames are saved and resumed in the same way as for
 * checkpoints. The program does this itself, so the result is a plain module that needs no help from the executor. Exceptions
 * are lowered first.
 *
 * @throws AskeeError `wasm/*`
 */
export function withFibers(bytes: Uint8Array, plan: FiberPlan): Uint8Array {
  const original = lowerSections(bytes)
  const module = decodeModule(lowerCode(original, []))
  // Lowering keeps function indices, but exports a wrapper for each function that may throw.
  const exported = new Map(
    original.module.exports
      .filter(({ kind }) => kind === EXTERNAL_KIND_FUNCTION)
      .map(({ name, index }) => [name, index]),
  )
  const indexOf = (name: string): number =>
    exported.get(name) ?? refuseModule('wasm/missing-export', 0, `no export ${name}`)
  const boundaries = [plan.saveWord, plan.loadWord, ...plan.boundaries]
  const suspend = indexOf(plan.suspend)
  const suspending = findSuspending(module, suspend, new Set(boundaries.map((name) => exported.get(name))))

  const resultWords = module.types.reduce(
    (largest, { results }) =>
      Math.max(
        largest,
        results.reduce((sum, type) => sum + checkpointWordCount(type), 0),
      ),
    0,
  )
  const firstGlobal = module.globals.length
  const [pushFrame, dispatch, firstCopy] = [0, 1, 2].map((at) => module.functions.length + at) as [
    number,
    number,
    number,
  ]
  // The other fields concern fuel and checkpoints, which this code does not have yet.
  const runtime = {
    unwinding: firstGlobal,
    site: firstGlobal + 1,
    firstResult: firstGlobal + 2,
    firstSlot: firstGlobal + 2 + resultWords,
    pushFrame,
  } as ResumeRuntimeIndices

  const { bodies, copies, slots } = convertFunctions(module, suspending, suspend, runtime)
  bodies.set(suspend, new ByteWriter().u8(0).bytes(setUnwinding(runtime, 1)).u8(OP.end).view())
  const hasSuspended = new ByteWriter().u8(0).u8(OP.globalGet).u32(runtime.unwinding)
  bodies.set(indexOf(plan.hasSuspended), hasSuspended.bytes(setUnwinding(runtime, 0)).u8(OP.end).view())
  bodies.set(indexOf(plan.resumeFrame), resumeFrameBody(runtime, slots, indexOf(plan.loadWord), dispatch))
  const code = new ByteWriter(module.bytes.byteLength * 2)
  module.bodies.forEach(({ start, end }, at) => {
    const body = bodies.get(module.importedFunctions + at) ?? module.bytes.subarray(start, end)
    code.u32(body.byteLength).bytes(body)
  })

  const types = [...module.types]
  const group = 1 << DISPATCHER_INDEX_BITS
  const leaves = Array.from({ length: Math.ceil(copies.length / group) }, (_, leaf) =>
    encodeDispatcher('leaf', firstCopy + leaf * group, Math.min(group, copies.length - leaf * group)),
  )
  const typed = (params: number[], ...list: Uint8Array[]) => {
    const type = internType(types, params, [])
    return list.map((body) => ({ type, body }))
  }
  const functions = [
    ...typed([I32, I32], pushFrameBody(runtime, slots, indexOf(plan.saveWord))),
    ...typed([I32], encodeDispatcher('root', firstCopy + copies.length, leaves.length)),
    ...typed([], ...copies),
    ...typed([I32], ...leaves),
  ]
  const internal = [plan.suspend, plan.hasSuspended, plan.resumeFrame, ...boundaries]
  return extendModule(module, {
    types: types.slice(module.types.length),
    globals: [I32, I32, ...new Array<number>(resultWords + slots).fill(I64)],
    exports: module.exports.filter(({ name }) => !internal.includes(name)),
    functions,
    code: code.view(),
  })
}

/** Finds the functions that may reach `suspend`. An indirect call may reach any table entry of its type. */
function findSuspending(
  module: Module,
  suspend: number,
  boundaries: ReadonlySet<number | undefined>,
): Set<number> {
  // The call graph has a node for each function, and one for each signature.
  const signatureOf = (type: number | undefined): string => {
    const { params, results } = module.types[type as number] as FunctionType
    return `${params}>${results}`
  }
  const callers = new Map<number | string, Set<number | string>>()
  const addCall = (caller: number | string, callee: number | string): void => {
    callers.set(callee, (callers.get(callee) ?? new Set()).add(caller))
  }
  for (const { items } of module.elements)
    for (const item of items) if (item >= 0) addCall(signatureOf(module.functions[item]), item)
  module.bodies.forEach(({ start, end }, at) => {
    const caller = module.importedFunctions + at
    if (boundaries.has(caller)) return
    const reader = new ByteReader(module.bytes, start, end)
    walkBody(reader, (opcode) => {
      if (opcode !== OP.call && opcode !== OP.callIndirect) return false
      addCall(caller, opcode === OP.call ? reader.u32() : signatureOf(reader.u32()))
      if (opcode === OP.callIndirect) reader.u32()
      return true
    })
  })
  const found = new Set<number | string>([suspend])
  for (const callee of found) for (const caller of callers.get(callee) ?? []) found.add(caller)
  return new Set([...found].filter((node) => typeof node === 'number'))
}

/** Makes the functions that may suspend resumable. Also returns the size of the largest frame, in 64-bit words. */
function convertFunctions(
  module: Module,
  suspending: ReadonlySet<number>,
  suspend: number,
  runtime: ResumeRuntimeIndices,
) {
  const body = new BodyValidator({
    ...module,
    hasTable: module.table !== null,
    hasMemory: module.memory !== null,
    elementSegments: module.elements.length,
    dataSegments: module.dataCount,
    wrappers: new Map(),
    growWrapper: null,
    tables: 'mutable',
    savesOperands: false,
  })
  const context = { mayUnwind: (index: number) => suspending.has(index), yieldMarker: -1 }
  const bodies = new Map<number, Uint8Array>()
  const copies: Uint8Array[] = []
  let slots = 0
  module.bodies.forEach((range, at) => {
    const index = module.importedFunctions + at
    if (index === suspend || !suspending.has(index)) return
    const lowered = lowerFunction(
      body,
      module.types[module.functions[index] as number] as FunctionType,
      range,
      context,
    )
    analyzeLiveness(lowered, () => {})
    const [normal, resume] = [new ByteWriter(), new ByteWriter()]
    const emitContext = { runtime, ordinal: copies.length, fuelLocal: -1 }
    slots = Math.max(
      slots,
      emitFunctionVariant(normal, lowered, 'normal', emitContext),
      emitFunctionVariant(resume, lowered, 'resume', emitContext),
    )
    bodies.set(index, normal.view())
    copies.push(resume.view())
  })
  return { bodies, copies, slots }
}

function setUnwinding({ unwinding }: ResumeRuntimeIndices, value: 0 | 1): Uint8Array {
  return new ByteWriter().u8(OP.i32Const).u8(value).u8(OP.globalSet).u32(unwinding).view()
}

/** Encodes the function that saves a frame through `saveWord`: its header and function number, then its values. */
function pushFrameBody(runtime: ResumeRuntimeIndices, slots: number, saveWord: number): Uint8Array {
  // The flag is off meanwhile, in case `saveWord` calls a converted function.
  const out = new ByteWriter().u8(0).bytes(setUnwinding(runtime, 0))
  for (const local of [0, 1]) out.u8(OP.localGet).u8(local).u8(OP.i64ExtendU).u8(OP.call).u32(saveWord)
  eachWord(out, slots, (slot) =>
    out
      .u8(OP.globalGet)
      .u32(runtime.firstSlot + slot)
      .u8(OP.call)
      .u32(saveWord),
  )
  return out.bytes(setUnwinding(runtime, 1)).u8(OP.end).view()
}

function resumeFrameBody(
  runtime: ResumeRuntimeIndices,
  slots: number,
  loadWord: number,
  dispatch: number,
): Uint8Array {
  const out = new ByteWriter().u8(1).u8(2).u8(I32)
  for (const local of [0, 1]) out.u8(OP.call).u32(loadWord).u8(OP.i32WrapI64).u8(OP.localSet).u8(local)
  eachWord(out, slots, (slot) =>
    out
      .u8(OP.call)
      .u32(loadWord)
      .u8(OP.globalSet)
      .u32(runtime.firstSlot + slot),
  )
  out.u8(OP.localGet).u8(0).u8(OP.i32Const).s32(0xffff).u8(OP.i32And).u8(OP.globalSet).u32(runtime.site)
  return out.u8(OP.localGet).u8(1).u8(OP.call).u32(dispatch).u8(OP.end).view()
}

/**
 * Writes code that runs `copy`'s instructions once for each word of a saved stack frame. Local 0 must hold the frame's header,
 * whose upper 16 bits are the number of words.
 */
function eachWord(out: ByteWriter, slots: number, copy: (slot: number) => void): void {
  out.u8(OP.block).u8(EMPTY_BLOCK_TYPE)
  for (let slot = 0; slot < slots; slot++) {
    out.u8(OP.localGet).u8(0).u8(OP.i32Const).u8(16).u8(OP.i32ShrU)
    out.u8(OP.i32Const).s32(slot).u8(OP.i32Eq).u8(OP.brIf).u8(0)
    copy(slot)
  }
  out.u8(OP.end)
}

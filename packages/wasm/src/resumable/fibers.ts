import { ByteWriter } from '../binary/writer.ts'
import { refuseModule } from '../errors.ts'
import { internType } from '../instrument/plan.ts'
import { OP } from '../instrument/sequences.ts'
import { lowerCode } from '../lower/module.ts'
import { lowerSections } from '../lower/sections.ts'
import { findThrowingCalls } from '../lower/throwing.ts'
import { decodeModule } from '../module/decode.ts'
import { encodeBodies, extendModule } from '../module/extend.ts'
import { KIND, type Module, typeOfFunction } from '../module/model.ts'
import { I32, I64 } from '../opcodes/types.ts'
import { BodyValidator } from '../validate/body.ts'
import { VariantEmitter } from './emit.ts'
import { maxResultWords } from './frames.ts'
import { analyzeLiveness } from './liveness.ts'
import { lowerFunction } from './lower.ts'
import { emitForEachWord, encodeDispatchers, type FrameRuntime } from './runtime.ts'

/** Names of the exported functions that implement fibers (cooperative threads). {@link withFibers} removes these exports. */
export interface FiberPlan {
  /** Name of a stub `() -> ()`. Its generated body saves the stack frames of its callers, up to a function in `boundaries`. */
  readonly suspend: string
  /** Name of a stub `() -> i32`. Its generated body returns whether a fiber has suspended since the stub was last called. */
  readonly hasSuspended: string
  /** Name of a stub `() -> ()`. Its generated body resumes one saved frame, and runs until that frame returns or suspends. */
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
  const functionExports = original.module.exports.filter(({ kind }) => kind === KIND.function)
  const exported = new Map(functionExports.map(({ name, index }) => [name, index]))
  const indexOf = (name: string): number =>
    exported.get(name) ?? refuseModule('wasm/missing-export', 0, `no export ${name}`)
  const boundaries = [plan.saveWord, plan.loadWord, ...plan.boundaries]
  const suspend = indexOf(plan.suspend)
  // The lowered code throws nothing, so this finds exactly the functions that may reach `suspend`.
  const suspending = findThrowingCalls(
    module,
    [suspend],
    new Set(boundaries.map((name) => exported.get(name))),
  )

  const resultWords = maxResultWords(module)
  const firstGlobal = module.globals.length
  const pushFrame = module.functions.length
  const runtime: FrameRuntime = {
    unwinding: firstGlobal,
    site: firstGlobal + 1,
    firstResult: firstGlobal + 2,
    firstSlot: firstGlobal + 2 + resultWords,
    pushFrame,
    // This code is not metered yet.
    loopFuel: -1,
  }

  const { bodies, copies, slots } = convertFunctions(module, suspending.direct, suspend, runtime)
  bodies.set(suspend, setUnwinding(new ByteWriter().u8(0), runtime, 1).u8(OP.end).view())
  const hasSuspended = new ByteWriter().u8(0).op(OP.globalGet, runtime.unwinding)
  bodies.set(indexOf(plan.hasSuspended), setUnwinding(hasSuspended, runtime, 0).u8(OP.end).view())
  bodies.set(
    indexOf(plan.resumeFrame),
    resumeFrameBody(runtime, slots, indexOf(plan.loadWord), pushFrame + 1),
  )

  const types = [...module.types]
  const { root, leaves } = encodeDispatchers(pushFrame + 2, copies.length)
  const typed = (params: number[], ...list: Uint8Array[]) => {
    const type = internType(types, params, [])
    return list.map((body) => ({ type, body }))
  }
  const functions = [
    ...typed([I32, I32], pushFrameBody(runtime, slots, indexOf(plan.saveWord))),
    ...typed([I32], root),
    ...typed([], ...copies),
    ...typed([I32], ...leaves),
  ]
  const internal = [plan.suspend, plan.hasSuspended, plan.resumeFrame, ...boundaries]
  return extendModule(module, {
    types: types.slice(module.types.length),
    globals: [I32, I32, ...new Array<number>(resultWords + slots).fill(I64)],
    exports: module.exports.filter(({ name }) => !internal.includes(name)),
    functions,
    code: encodeBodies(module, bodies, new ByteWriter(module.bytes.byteLength * 2)),
  })
}

/** Makes the functions that may suspend resumable. Also returns the size of the largest frame, in 64-bit words. */
function convertFunctions(
  module: Module,
  mayUnwind: (index: number) => boolean,
  suspend: number,
  runtime: FrameRuntime,
) {
  const wrappers = new Map<number, number>()
  const body = new BodyValidator({
    ...module,
    wrappers,
    growWrapper: null,
    tables: 'mutable',
    savesOperands: false,
  })
  const bodies = new Map<number, Uint8Array>()
  const copies: Uint8Array[] = []
  let slots = 0
  module.bodies.forEach((range, at) => {
    const index = module.importedFunctions + at
    if (index === suspend || !mayUnwind(index)) return
    const lowered = lowerFunction(body, typeOfFunction(module, index)!, range, { mayUnwind, yieldMarker: -1 })
    analyzeLiveness(lowered, () => {})
    const encode = (variant: 'normal' | 'resume'): Uint8Array => {
      const out = new ByteWriter()
      const context = { runtime, ordinal: copies.length, fuelLocal: -1 }
      slots = Math.max(slots, new VariantEmitter(out, lowered, variant, context).run())
      return out.view()
    }
    bodies.set(index, encode('normal'))
    copies.push(encode('resume'))
  })
  return { bodies, copies, slots }
}

function setUnwinding(out: ByteWriter, { unwinding }: FrameRuntime, value: 0 | 1): ByteWriter {
  return out.u8(OP.i32Const).u8(value).op(OP.globalSet, unwinding)
}

/** Code that pushes a frame's number of words, which is the upper half of the frame's header in local 0. */
const WORD_COUNT = [OP.localGet, 0, OP.i32Const, 16, OP.i32ShrU]

/** Encodes the function that saves a frame through `saveWord`: its header and function number, then its values. */
function pushFrameBody(runtime: FrameRuntime, slots: number, saveWord: number): Uint8Array {
  // The flag is off meanwhile, in case `saveWord` calls a converted function.
  const out = setUnwinding(new ByteWriter().u8(0), runtime, 0)
  for (const local of [0, 1]) out.op(OP.localGet, local).u8(OP.i64ExtendU).op(OP.call, saveWord)
  const save = (slot: number) => out.op(OP.globalGet, runtime.firstSlot + slot).op(OP.call, saveWord)
  emitForEachWord(out, WORD_COUNT, slots, save)
  return setUnwinding(out, runtime, 1).u8(OP.end).view()
}

function resumeFrameBody(
  runtime: FrameRuntime,
  slots: number,
  loadWord: number,
  dispatch: number,
): Uint8Array {
  const out = new ByteWriter().u8(1).u8(2).u8(I32)
  for (const local of [0, 1]) out.op(OP.call, loadWord).u8(OP.i32WrapI64).op(OP.localSet, local)
  const load = (slot: number) => out.op(OP.call, loadWord).op(OP.globalSet, runtime.firstSlot + slot)
  emitForEachWord(out, WORD_COUNT, slots, load)
  out.op(OP.localGet, 0).u8(OP.i32Const).s32(0xffff).u8(OP.i32And).op(OP.globalSet, runtime.site)
  return out.op(OP.localGet, 1).op(OP.call, dispatch).u8(OP.end).view()
}

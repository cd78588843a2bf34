import { ByteWriter } from '../binary/writer.ts'
import { EMPTY_BLOCK_TYPE, OP } from '../instrument/sequences.ts'
import { I32, I64 } from '../opcodes/types.ts'

/**
 * Indices of the globals and functions that unwind and resume a task.
 *
 * Saved frames lie in a second memory, which the task's own code cannot address. They form a stack that grows upwards from
 * address 0, outermost frame first. Unwinding visits the innermost frame first, so it writes the frames downwards from the end
 * of that memory. Afterwards `step` moves those frames onto the stack.
 *
 * A saved frame consists of its 64-bit words and then a header: the suspension point's id (u16), the number of words (u16) and
 * the function's ordinal (u32).
 */
export interface ResumeRuntimeIndices {
  /** The i64 global with the current step's remaining fuel. `reserve` holds the rest of the task's fuel. */
  readonly fuel: number
  readonly reserve: number
  /**
   * The i64 global with the fuel to refund to the global fuel counter when the task resumes. `loopCredit` holds the
   * corresponding refund for a loop that counts its fuel in a local.
   */
  readonly globalCredit: number
  readonly loopCredit: number
  /** The i64 global with the initial value of a resumed loop's local fuel counter. */
  readonly loopFuel: number
  /** The i32 global that is nonzero while frames are being saved. */
  readonly unwinding: number
  /** The i32 global with the id of the suspension point that is being resumed, or 0. */
  readonly site: number
  /**
   * The i32 global with the size of the saved stack. `unwoundBytes` holds the size of the frames that are not on that stack
   * yet.
   */
  readonly stackBytes: number
  readonly unwoundBytes: number
  /**
   * Index of the first i64 global that holds a resumed function's results. The globals from `firstSlot` on hold a frame's
   * locals.
   */
  readonly firstResult: number
  readonly firstSlot: number
  /** The function that pushes a frame onto the saved stack. It takes the frame's header and function number. */
  readonly pushFrame: number
}

export const MAX_FRAME_WORDS = 0x7fff
/** Log2 of the number of functions that one dispatcher can resume. Engines limit the size of a branch table. */
export const DISPATCHER_INDEX_BITS = 9

/** The immediates that make a load or store access the memory of saved stack frames: alignment flags and memory index. */
const FRAME_MEMORY = [0x40, 1]
const MEMORY_COPY = [0xfc, 0x0a, 1, 1]

/** Encodes the function that pushes a frame from globals onto the saved stack, and sets the unwinding flag. */
export function encodePushFrameFunction(
  runtime: ResumeRuntimeIndices,
  slots: number,
  memoryBytes: number,
): Uint8Array {
  const [header, ordinal, words, address] = [0, 1, 2, 3]
  const out = new ByteWriter().u8(1).u8(2).u8(I32)
  out.u8(OP.i32Const).u8(1).u8(OP.globalSet).u32(runtime.unwinding)
  out.u8(OP.i32Const).s32(memoryBytes - 8)
  out.u8(OP.globalGet).u32(runtime.unwoundBytes).u8(OP.i32Sub).u8(OP.localTee).u8(address)
  out.u8(OP.localGet).u8(header).u8(OP.i32Store).bytes(FRAME_MEMORY).u8(0)
  out.u8(OP.localGet).u8(address).u8(OP.localGet).u8(ordinal).u8(OP.i32Store).bytes(FRAME_MEMORY).u8(4)
  out.u8(OP.localGet).u8(header)
  belowHeader(out, words, address)
  out.u8(OP.i32Const).s32(memoryBytes).u8(OP.localGet).u8(address).u8(OP.i32Sub)
  out.u8(OP.globalSet).u32(runtime.unwoundBytes)
  eachWord(out, words, slots, (slot) => {
    out.u8(OP.localGet).u8(address).u8(OP.globalGet)
    out.u32(runtime.firstSlot + slot).u8(OP.i64Store)
    out.bytes(FRAME_MEMORY).u32(8 * slot)
  })
  return out.u8(OP.end).view()
}

/** Encodes the function that pops the innermost saved frame into globals, and returns its function number. */
export function encodePopFrameFunction(runtime: ResumeRuntimeIndices, slots: number): Uint8Array {
  const [words, address] = [0, 1]
  const out = new ByteWriter().u8(1).u8(2).u8(I32)
  out.u8(OP.globalGet).u32(runtime.stackBytes).u8(OP.i32Const).u8(8).u8(OP.i32Sub).u8(OP.localTee).u8(address)
  out.u8(OP.i32Load).bytes(FRAME_MEMORY).u8(4)
  out.u8(OP.localGet).u8(address).u8(OP.i32Load16U).bytes(FRAME_MEMORY).u8(0)
  out.u8(OP.globalSet).u32(runtime.site)
  out.u8(OP.localGet).u8(address).u8(OP.i32Load).bytes(FRAME_MEMORY).u8(0)
  belowHeader(out, words, address)
  out.u8(OP.localGet).u8(address).u8(OP.globalSet).u32(runtime.stackBytes)
  eachWord(out, words, slots, (slot) => {
    out.u8(OP.localGet).u8(address).u8(OP.i64Load)
    out.bytes(FRAME_MEMORY).u32(8 * slot)
    out.u8(OP.globalSet).u32(runtime.firstSlot + slot)
  })
  return out.u8(OP.end).view()
}

/**
 * Writes code that pops a saved stack frame's header, stores its word count in the local `words`, and moves the local
 * `address` back to the frame's first word.
 */
function belowHeader(out: ByteWriter, words: number, address: number): void {
  out.u8(OP.i32Const).u8(16).u8(OP.i32ShrU).u8(OP.localSet).u8(words)
  out.u8(OP.localGet).u8(address).u8(OP.localGet).u8(words).u8(OP.i32Const).u8(3).u8(OP.i32Shl)
  out.u8(OP.i32Sub).u8(OP.localSet).u8(address)
}

/** Writes `copy` once for each word of a saved stack frame. The loop is unrolled, because globals cannot be indexed. */
function eachWord(out: ByteWriter, words: number, slots: number, copy: (slot: number) => void): void {
  out.u8(OP.block).u8(EMPTY_BLOCK_TYPE)
  for (let slot = 0; slot < slots; slot++) {
    out.u8(OP.localGet).u8(words).u8(OP.i32Const).s32(slot).u8(OP.i32Eq).u8(OP.brIf).u8(0)
    copy(slot)
  }
  out.u8(OP.end)
}

/**
 * Encodes a dispatcher, which calls one of `count` consecutive functions by number. The `root` dispatcher selects a `leaf`
 * dispatcher by the number's high bits, and the `leaf` selects the function by the low bits. No table is used, since the
 * task could access it.
 */
export function encodeDispatcher(kind: 'root' | 'leaf', first: number, count: number): Uint8Array {
  const out = new ByteWriter().u8(0)
  for (let index = 0; index <= count; index++) out.u8(OP.block).u8(EMPTY_BLOCK_TYPE)
  out.u8(OP.localGet).u8(0).u8(OP.i32Const)
  if (kind === 'root') out.s32(DISPATCHER_INDEX_BITS).u8(OP.i32ShrU)
  else out.s32((1 << DISPATCHER_INDEX_BITS) - 1).u8(OP.i32And)
  out.u8(OP.brTable).u32(count)
  for (let index = 0; index <= count; index++) out.u32(index)
  for (let index = 0; index < count; index++) {
    out.u8(OP.end)
    if (kind === 'root') out.u8(OP.localGet).u8(0)
    out.u8(OP.call).u32(first + index)
    out.u8(OP.return)
  }
  return out.u8(OP.end).u8(OP.unreachable).u8(OP.end).view()
}

export interface StepFunctionPlan {
  readonly sliceFuel: number
  readonly memoryBytes: number
  /** Index of the task's instrumented `run` function. */
  readonly run: number
  readonly popFrame: number
  readonly dispatch: number
  /**
   * Index of the exported global that holds the number of words in a checkpoint. The first `globalWords` of these words hold
   * the task's globals, and the rest hold its saved stack frames.
   */
  readonly stateWords: number
  readonly globalWords: number
}

/**
 * Encodes `step`, which runs the task for `sliceFuel` units. It resumes saved frames one at a time, innermost first, so
 * a step spends no time on frames that it does not return to.
 */
export function encodeStepFunction(runtime: ResumeRuntimeIndices, plan: StepFunctionPlan): Uint8Array {
  const { fuel, reserve, globalCredit, loopCredit, loopFuel, unwinding, stackBytes, unwoundBytes } = runtime
  const slice = 0
  const out = new ByteWriter().u8(1).u8(1).u8(I64)
  const get = (global: number): ByteWriter => out.u8(OP.globalGet).u32(global)
  const set = (global: number): ByteWriter => out.u8(OP.globalSet).u32(global)
  const clear = (constant: number, global: number): ByteWriter =>
    out.u8(constant).u8(0).u8(OP.globalSet).u32(global)

  out.u8(OP.i64Const).s64(BigInt(plan.sliceFuel))
  get(fuel).u8(OP.i64Const).s64(BigInt(plan.sliceFuel))
  get(fuel).u8(OP.i64LtS).u8(OP.select).u8(OP.localSet).u8(slice)
  get(fuel).u8(OP.localGet).u8(slice).u8(OP.i64Sub)
  set(reserve)
  for (const [credit, counter] of [
    [globalCredit, fuel],
    [loopCredit, loopFuel],
  ] as const) {
    get(credit).u8(OP.localGet).u8(slice).u8(OP.i64Add)
    set(counter)
    clear(OP.i64Const, credit)
  }

  get(stackBytes).u8(OP.if).u8(EMPTY_BLOCK_TYPE).u8(OP.loop).u8(EMPTY_BLOCK_TYPE)
  out.u8(OP.call).u32(plan.popFrame).u8(OP.call).u32(plan.dispatch)
  get(stackBytes).u8(OP.i32Const).u8(0)
  get(unwinding).u8(OP.i32Eqz).u8(OP.select).u8(OP.brIf).u8(0).u8(OP.end)
  out.u8(OP.else).u8(OP.call).u32(plan.run).u8(OP.end)

  get(fuel)
  get(reserve).u8(OP.i64Add)
  set(fuel)
  clear(OP.i64Const, reserve)
  get(fuel).u8(OP.i64Const).u8(0).u8(OP.i64LtS).u8(OP.if).u8(EMPTY_BLOCK_TYPE).u8(OP.unreachable).u8(OP.end)

  get(stackBytes).u8(OP.i32Const).s32(plan.memoryBytes)
  get(unwoundBytes).u8(OP.i32Sub)
  get(unwoundBytes).bytes(MEMORY_COPY)
  get(stackBytes)
  get(unwoundBytes).u8(OP.i32Add)
  set(stackBytes)
  clear(OP.i32Const, unwoundBytes)
  get(stackBytes).u8(OP.i32Const).u8(3).u8(OP.i32ShrU).u8(OP.i32Const).s32(plan.globalWords).u8(OP.i32Add)
  set(plan.stateWords)
  get(unwinding)
  return clear(OP.i32Const, unwinding).u8(OP.end).view()
}

/**
 * Writes the part of `askee_state_get` or `askee_state_set` that accesses saved stack frames, whose words follow the globals
 * in a checkpoint.
 */
export function emitFrameWordAccess(
  out: ByteWriter,
  kind: 'state-get' | 'state-set',
  globalWords: number,
): void {
  out.u8(OP.localGet).u8(0).u8(OP.i32Const).s32(globalWords).u8(OP.i32Sub).u8(OP.i32Const).u8(3).u8(OP.i32Shl)
  if (kind === 'state-get') out.u8(OP.i64Load)
  else out.u8(OP.localGet).u8(1).u8(OP.i64Store)
  out.bytes(FRAME_MEMORY).u8(0)
}

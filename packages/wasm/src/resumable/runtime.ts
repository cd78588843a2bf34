import { ByteWriter } from '../binary/writer.ts'
import { EMPTY_BLOCK_TYPE, emitTrapIfTrue, OP, type ResumableFuelGlobals } from '../instrument/sequences.ts'
import { I32, I64 } from '../opcodes/types.ts'

/** Indices of the globals and the function through which a resumable function saves and restores its frame. */
export interface FrameRuntime {
  /** The i64 global with the initial value of a resumed loop's local fuel counter. */
  readonly loopFuel: number
  /** The i32 global that is nonzero while frames are being saved. */
  readonly unwinding: number
  /** The i32 global with the id of the suspension point that is being resumed, or 0. */
  readonly site: number
  /** The first of the i64 globals that hold a resumed function's results. Those from `firstSlot` on hold a frame's locals. */
  readonly firstResult: number
  readonly firstSlot: number
  /** The function that pushes a frame onto the saved stack. It takes the frame's header and function number. */
  readonly pushFrame: number
}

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
export interface StepRuntime extends FrameRuntime, ResumableFuelGlobals {
  /** The i64 global with the current step's remaining fuel. */
  readonly fuel: number
  /** The i32 globals with the size of the saved stack, and of the frames that are not on that stack yet. */
  readonly stackBytes: number
  readonly unwoundBytes: number
  /** The exported global with the number of words in a checkpoint: `globalWords` for globals, and then the saved frames. */
  readonly stateWords: number
  readonly globalWords: number
  /** The task's instrumented `run` function. */
  readonly run: number
  readonly popFrame: number
  readonly dispatch: number
}

export const MAX_FRAME_WORDS = 0x7fff
/** Log2 of the number of functions that one dispatcher can resume. Engines limit the size of a branch table. */
const DISPATCHER_INDEX_BITS = 9

/** The immediates that make a load or store access the memory of saved stack frames: alignment flags and memory index. */
export const FRAME_MEMORY = [0x40, 1]
const MEMORY_COPY = [0xfc, 0x0a, 1, 1]

/** Encodes the function that pushes a frame from globals onto the saved stack, and sets the unwinding flag. */
export function encodePushFrame(runtime: StepRuntime, slots: number, memoryBytes: number): Uint8Array {
  const [header, ordinal, words, address] = [0, 1, 2, 3]
  const out = new ByteWriter().u8(1).u8(2).u8(I32)
  out.u8(OP.i32Const).u8(1).op(OP.globalSet, runtime.unwinding)
  out.u8(OP.i32Const).s32(memoryBytes - 8)
  out.op(OP.globalGet, runtime.unwoundBytes).u8(OP.i32Sub).op(OP.localTee, address)
  out.op(OP.localGet, header).u8(OP.i32Store).bytes(FRAME_MEMORY).u8(0)
  out.op(OP.localGet, address).op(OP.localGet, ordinal).u8(OP.i32Store).bytes(FRAME_MEMORY).u8(4)
  belowHeader(out.op(OP.localGet, header), words, address)
  out.u8(OP.i32Const).s32(memoryBytes).op(OP.localGet, address).u8(OP.i32Sub)
  out.op(OP.globalSet, runtime.unwoundBytes)
  emitForEachWord(out, [OP.localGet, words], slots, (slot) => {
    out.op(OP.localGet, address).op(OP.globalGet, runtime.firstSlot + slot)
    out.bytes([OP.i64Store, ...FRAME_MEMORY]).u32(8 * slot)
  })
  return out.u8(OP.end).view()
}

/** Encodes the function that pops the innermost saved frame into globals, and returns its function number. */
export function encodePopFrame(runtime: StepRuntime, slots: number): Uint8Array {
  const [words, address] = [0, 1]
  const out = new ByteWriter().u8(1).u8(2).u8(I32)
  out.op(OP.globalGet, runtime.stackBytes).u8(OP.i32Const).u8(8).u8(OP.i32Sub).op(OP.localTee, address)
  out.u8(OP.i32Load).bytes(FRAME_MEMORY).u8(4)
  out.op(OP.localGet, address).u8(OP.i32Load16U).bytes(FRAME_MEMORY).u8(0).op(OP.globalSet, runtime.site)
  out.op(OP.localGet, address).u8(OP.i32Load).bytes(FRAME_MEMORY).u8(0)
  belowHeader(out, words, address)
  out.op(OP.localGet, address).op(OP.globalSet, runtime.stackBytes)
  emitForEachWord(out, [OP.localGet, words], slots, (slot) => {
    out.op(OP.localGet, address).u8(OP.i64Load)
    out.bytes(FRAME_MEMORY).u32(8 * slot)
    out.op(OP.globalSet, runtime.firstSlot + slot)
  })
  return out.u8(OP.end).view()
}

/**
 * Writes code that pops a saved stack frame's header, stores its word count in the local `words`, and moves the local
 * `address` back to the frame's first word.
 */
function belowHeader(out: ByteWriter, words: number, address: number): void {
  out.u8(OP.i32Const).u8(16).u8(OP.i32ShrU).op(OP.localSet, words)
  out.op(OP.localGet, address).op(OP.localGet, words).u8(OP.i32Const).u8(3).u8(OP.i32Shl)
  out.u8(OP.i32Sub).op(OP.localSet, address)
}

/**
 * Writes `copy` once for each word of a saved stack frame. The loop is unrolled, because globals cannot be indexed.
 * @param count code that pushes the frame's number of words
 */
export function emitForEachWord(
  out: ByteWriter,
  count: number[],
  slots: number,
  copy: (slot: number) => void,
): void {
  out.u8(OP.block).u8(EMPTY_BLOCK_TYPE)
  for (let slot = 0; slot < slots; slot++) {
    out.bytes(count).u8(OP.i32Const).s32(slot).u8(OP.i32Eq).op(OP.brIf, 0)
    copy(slot)
  }
  out.u8(OP.end)
}

/**
 * Encodes the dispatchers that call one of `count` consecutive functions by number. The `root` selects a leaf by the number's
 * high bits, and the leaf selects the function by the low bits. The leaves must directly follow those functions. No table is
 * used, since the task could access it.
 */
export function encodeDispatchers(first: number, count: number): { root: Uint8Array; leaves: Uint8Array[] } {
  const group = 1 << DISPATCHER_INDEX_BITS
  const leaves = Array.from({ length: Math.ceil(count / group) }, (_, leaf) =>
    encodeDispatcher('leaf', first + leaf * group, Math.min(group, count - leaf * group)),
  )
  return { root: encodeDispatcher('root', first + count, leaves.length), leaves }
}

function encodeDispatcher(kind: 'root' | 'leaf', first: number, count: number): Uint8Array {
  const out = new ByteWriter().u8(0)
  for (let index = 0; index <= count; index++) out.u8(OP.block).u8(EMPTY_BLOCK_TYPE)
  out.op(OP.localGet, 0).u8(OP.i32Const)
  if (kind === 'root') out.s32(DISPATCHER_INDEX_BITS).u8(OP.i32ShrU)
  else out.s32((1 << DISPATCHER_INDEX_BITS) - 1).u8(OP.i32And)
  out.u8(OP.brTable).u32(count)
  for (let index = 0; index <= count; index++) out.u32(index)
  for (let index = 0; index < count; index++) {
    out.u8(OP.end)
    if (kind === 'root') out.op(OP.localGet, 0)
    out.op(OP.call, first + index).u8(OP.return)
  }
  return out.u8(OP.end).u8(OP.unreachable).u8(OP.end).view()
}

/**
 * Encodes `step`, which runs the task for `sliceFuel` units. It resumes saved frames one at a time, innermost first, so
 * a step spends no time on frames that it does not return to.
 */
export function encodeStep(runtime: StepRuntime, sliceFuel: number, memoryBytes: number): Uint8Array {
  const { fuel, reserve, unwinding, stackBytes, unwoundBytes } = runtime
  const slice = 0
  const out = new ByteWriter().u8(1).u8(1).u8(I64)
  const get = (global: number): ByteWriter => out.op(OP.globalGet, global)
  const clear = (constant: number, global: number): ByteWriter =>
    out.u8(constant).u8(0).op(OP.globalSet, global)
  const refund = (credit: number, counter: number): void => {
    get(credit).op(OP.localGet, slice).u8(OP.i64Add).op(OP.globalSet, counter)
    clear(OP.i64Const, credit)
  }

  out.u8(OP.i64Const).s64(BigInt(sliceFuel))
  get(fuel).u8(OP.i64Const).s64(BigInt(sliceFuel))
  get(fuel).u8(OP.i64LtS).u8(OP.select).op(OP.localSet, slice)
  get(fuel).op(OP.localGet, slice).u8(OP.i64Sub).op(OP.globalSet, reserve)
  refund(runtime.globalCredit, fuel)
  refund(runtime.loopCredit, runtime.loopFuel)

  get(stackBytes).u8(OP.if).u8(EMPTY_BLOCK_TYPE).u8(OP.loop).u8(EMPTY_BLOCK_TYPE)
  out.op(OP.call, runtime.popFrame).op(OP.call, runtime.dispatch)
  get(stackBytes).u8(OP.i32Const).u8(0)
  get(unwinding).u8(OP.i32Eqz).u8(OP.select).op(OP.brIf, 0).u8(OP.end)
  out.u8(OP.else).op(OP.call, runtime.run).u8(OP.end)

  get(fuel).op(OP.globalGet, reserve).u8(OP.i64Add).op(OP.globalSet, fuel)
  clear(OP.i64Const, reserve)
  emitTrapIfTrue(get(fuel).u8(OP.i64Const).u8(0).u8(OP.i64LtS))

  get(stackBytes).u8(OP.i32Const).s32(memoryBytes)
  get(unwoundBytes).u8(OP.i32Sub).op(OP.globalGet, unwoundBytes).bytes(MEMORY_COPY)
  get(stackBytes).op(OP.globalGet, unwoundBytes).u8(OP.i32Add).op(OP.globalSet, stackBytes)
  clear(OP.i32Const, unwoundBytes)
  get(stackBytes).u8(OP.i32Const).u8(3).u8(OP.i32ShrU).u8(OP.i32Const).s32(runtime.globalWords).u8(OP.i32Add)
  out.op(OP.globalSet, runtime.stateWords).op(OP.globalGet, unwinding)
  return clear(OP.i32Const, unwinding).u8(OP.end).view()
}

/** Writes the part of `askee_state_get` or `askee_state_set` for saved frames, whose words begin at the index `first`. */
export function emitFrameWordAccess(out: ByteWriter, kind: 'state-get' | 'state-set', first: number): void {
  out.op(OP.localGet, 0).u8(OP.i32Const).s32(first).u8(OP.i32Sub).u8(OP.i32Const).u8(3).u8(OP.i32Shl)
  if (kind === 'state-get') out.u8(OP.i64Load)
  else out.op(OP.localGet, 1).u8(OP.i64Store)
  out.bytes(FRAME_MEMORY).u8(0)
}

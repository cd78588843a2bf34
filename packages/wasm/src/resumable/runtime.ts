import { ByteWriter } from '../binary/writer.ts'
import { EMPTY, OP } from '../instrument/sequences.ts'
import { I32, I64 } from '../opcodes/types.ts'

/**
 * Indices of the globals and functions that unwind and resume a task.
 *
 * Saved frames lie in a second memory, which the task's own code cannot address. The stack grows upwards from 0, outermost frame
 * first. Unwinding meets frames in the opposite order, so it writes them downwards from the end, and `step` then moves them onto the
 * stack. A frame is its words followed by a header: u16 site, u16 number of words, u32 ordinal of the function.
 */
export interface Runtime {
  /** i64: the fuel of the current slice, and the fuel beyond it. */
  readonly fuel: number
  readonly reserve: number
  /** i64, set at a yield point: what to add to the next slice in the global counter, and in the counter of a loop. */
  readonly globalCredit: number
  readonly loopCredit: number
  /** i64: the value with which a resumed loop starts its counter. */
  readonly loopFuel: number
  /** i32: nonzero while frames are being saved. */
  readonly unwinding: number
  /** i32: the site that is being resumed, or 0. */
  readonly site: number
  /** i32: bytes on the stack of saved frames, and bytes that the current unwinding has written. */
  readonly stackBytes: number
  readonly unwoundBytes: number
  /** The first of the i64 globals that carry a returned value, and of those that carry one frame. */
  readonly firstResult: number
  readonly firstSlot: number
  /** The function `(header i32, ordinal i32)`. */
  readonly pushFrame: number
}

export const MAX_FRAME_WORDS = 0x7fff
/** Resume copies that one dispatch function calls: engines limit the size of a branch table. */
export const DISPATCH_BITS = 9

/** Alignment flags of an access to a memory other than the first, and that memory's index. */
const FRAME_MEMORY = [0x40, 1]
const MEMORY_COPY = [0xfc, 0x0a, 1, 1]

/** Copies the frame globals to the frame memory, and signals the callers to unwind. */
export function pushFrameBody(runtime: Runtime, slots: number, memoryBytes: number): Uint8Array {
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

/** `() -> ordinal`: moves the innermost saved frame to the frame globals. */
export function popFrameBody(runtime: Runtime, slots: number): Uint8Array {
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

/** Takes a header from the stack, and moves `address` from that header to the first word of its frame. */
function belowHeader(out: ByteWriter, words: number, address: number): void {
  out.u8(OP.i32Const).u8(16).u8(OP.i32ShrU).u8(OP.localSet).u8(words)
  out.u8(OP.localGet).u8(address).u8(OP.localGet).u8(words).u8(OP.i32Const).u8(3).u8(OP.i32Shl)
  out.u8(OP.i32Sub).u8(OP.localSet).u8(address)
}

/** Globals cannot be indexed, so the loop over a frame's words is unrolled. */
function eachWord(out: ByteWriter, words: number, slots: number, copy: (slot: number) => void): void {
  out.u8(OP.block).u8(EMPTY)
  for (let slot = 0; slot < slots; slot++) {
    out.u8(OP.localGet).u8(words).u8(OP.i32Const).s32(slot).u8(OP.i32Eq).u8(OP.brIf).u8(0)
    copy(slot)
  }
  out.u8(OP.end)
}

/**
 * `(ordinal i32)`: calls one of `count` consecutive functions. The `root` selects another dispatch function by the high bits of the
 * ordinal; a `leaf` selects a resume copy by the low bits. A table would be visible to the task.
 */
export function dispatchBody(kind: 'root' | 'leaf', first: number, count: number): Uint8Array {
  const out = new ByteWriter().u8(0)
  for (let index = 0; index <= count; index++) out.u8(OP.block).u8(EMPTY)
  out.u8(OP.localGet).u8(0).u8(OP.i32Const)
  if (kind === 'root') out.s32(DISPATCH_BITS).u8(OP.i32ShrU)
  else out.s32((1 << DISPATCH_BITS) - 1).u8(OP.i32And)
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

export interface StepPlan {
  readonly sliceFuel: number
  readonly memoryBytes: number
  /** Functions: the task's metered `run`, the one of {@link popFrameBody}, and the root of the dispatch. */
  readonly run: number
  readonly popFrame: number
  readonly dispatch: number
  /** The exported count of state words, and how many of them are globals. */
  readonly stateWords: number
  readonly globalWords: number
}

/**
 * `step`: runs the task for one slice of fuel. Saved frames are resumed one at a time, innermost first, so the call stack is never
 * rebuilt and a step costs nothing for frames that it does not reach.
 */
export function stepBody(runtime: Runtime, plan: StepPlan): Uint8Array {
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

  get(stackBytes).u8(OP.if).u8(EMPTY).u8(OP.loop).u8(EMPTY)
  out.u8(OP.call).u32(plan.popFrame).u8(OP.call).u32(plan.dispatch)
  get(stackBytes).u8(OP.i32Const).u8(0)
  get(unwinding).u8(OP.i32Eqz).u8(OP.select).u8(OP.brIf).u8(0).u8(OP.end)
  out.u8(OP.else).u8(OP.call).u32(plan.run).u8(OP.end)

  get(fuel)
  get(reserve).u8(OP.i64Add)
  set(fuel)
  clear(OP.i64Const, reserve)
  get(fuel).u8(OP.i64Const).u8(0).u8(OP.i64LtS).u8(OP.if).u8(EMPTY).u8(OP.unreachable).u8(OP.end)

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

/** Ends a state accessor: the words after the globals are the stack of saved frames. */
export function frameWordAccess(out: ByteWriter, kind: 'state-get' | 'state-set', globalWords: number): void {
  out.u8(OP.localGet).u8(0).u8(OP.i32Const).s32(globalWords).u8(OP.i32Sub).u8(OP.i32Const).u8(3).u8(OP.i32Shl)
  if (kind === 'state-get') out.u8(OP.i64Load)
  else out.u8(OP.localGet).u8(1).u8(OP.i64Store)
  out.bytes(FRAME_MEMORY).u8(0)
}

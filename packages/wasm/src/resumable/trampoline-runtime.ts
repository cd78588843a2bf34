/** The functions that trampoline.ts adds to a module, besides the resumable copies. */
import { ByteWriter } from '../binary/writer.ts'
import { EMPTY_BLOCK_TYPE, OP } from '../instrument/sequences.ts'
import type { FunctionType } from '../module/model.ts'
import { I32 } from '../opcodes/types.ts'
import { emitForEachWord, type FrameRuntime } from './runtime.ts'

export const MAX_ARGUMENTS = 9
/** The index of the global that points to the end of the shadow stack, which grows down. */
export const STACK_POINTER = 0

/**
 * How a program's shadow stack is divided, in multiples of 16 bytes. A program cannot read its stack budget, so each entry lowers the stack pointer in
 * proportion to the budget that it uses. The program's own check of the stack pointer then fails before the budget runs out.
 */
export interface StackPolicy {
  /** While the stack pointer is above this address, the original functions run. */
  readonly shallowEnd: number
  /** An estimate of the stack budget that the calls between two entries use. */
  readonly cycleBytes: number
  /** How far an entry below `shallowEnd` lowers the stack pointer. */
  readonly deepEntryBytes: number
  /** The address at which the program reports an overflow. No entry lowers the stack pointer beyond it. */
  readonly limit: number
}

/** Indices of the added globals and functions. */
export interface TrampolineRuntime extends FrameRuntime {
  /** The i32 globals that describe a requested call. `tableSlot` is only for an indirect call. */
  readonly callee: number
  readonly tableSlot: number
  readonly firstArgument: number
  readonly popFrame: number
  readonly resolver: number
  readonly trampoline: number
  /** The function for requests without arguments. Those for one and more arguments follow it. */
  readonly firstRequest: number
  readonly firstCopy: number
}

/** A call that the trampoline can make. `index` is a function's for `call`, and a type's for `call_indirect`. */
export interface Callee {
  readonly opcode: number
  readonly index: number
  readonly type: FunctionType
}

/** Encodes the wrapper of an entry, which calls the original function or runs its copy `id` in a new trampoline. */
export function encodeEntry(
  runtime: TrampolineRuntime,
  { shallowEnd, cycleBytes, deepEntryBytes, limit }: StackPolicy,
  { index, type }: Callee,
  id: number,
  frameBytes: number,
): Uint8Array {
  const params = type.params.length
  const saved = params
  const out = new ByteWriter().u8(1).u8(1).u8(I32)
  const withConstant = (opcode: number, value: number): ByteWriter =>
    out.op(OP.localGet, saved).u8(OP.i32Const).s32(value).u8(opcode)
  out.op(OP.globalGet, STACK_POINTER).op(OP.localSet, saved)
  withConstant(OP.i32GtU, shallowEnd).u8(OP.if).u8(I32)
  withConstant(OP.i32Sub, (frameBytes + cycleBytes) & -16).op(OP.globalSet, STACK_POINTER)
  for (let local = 0; local < params; local++) out.op(OP.localGet, local)
  out.op(OP.call, index).u8(OP.else)

  withConstant(OP.i32GtU, limit).u8(OP.if).u8(EMPTY_BLOCK_TYPE)
  withConstant(OP.i32Sub, deepEntryBytes).u8(OP.i32Const).s32(limit)
  withConstant(OP.i32GtU, limit + deepEntryBytes).u8(OP.select)
  out.op(OP.globalSet, STACK_POINTER).u8(OP.end)
  emitArguments(out, runtime, params).u8(OP.i32Const).s32(id).op(OP.call, runtime.trampoline).u8(OP.end)
  return out.op(OP.localGet, saved).op(OP.globalSet, STACK_POINTER).u8(OP.end).view()
}

/** Encodes `(arguments…, id) -> i32`, which records a call for the trampoline and makes its own caller unwind. */
export function encodeRequest(runtime: TrampolineRuntime, count: number): Uint8Array {
  const out = emitArguments(new ByteWriter().u8(0), runtime, count)
  out.op(OP.localGet, count).op(OP.globalSet, runtime.callee)
  return out.op(OP.i32Const, 1).op(OP.globalSet, runtime.unwinding).op(OP.i32Const, 0).u8(OP.end).view()
}

function emitArguments(out: ByteWriter, { firstArgument }: TrampolineRuntime, count: number): ByteWriter {
  for (let local = 0; local < count; local++)
    out.op(OP.localGet, local).op(OP.globalSet, firstArgument + local)
  return out
}

/**
 * Encodes `(slot, id) -> i32`, which returns the id of the copy of the function in a table slot, or `id` if that has no copy.
 * @param copies pairs of a slot and an id, in ascending order
 */
export function encodeResolver(
  { tableSlot }: TrampolineRuntime,
  copies: readonly (readonly [slot: number, id: number])[],
): Uint8Array {
  const out = new ByteWriter().u8(0).op(OP.localGet, 0).op(OP.globalSet, tableSlot)
  const search = (from: number, to: number): void => {
    const middle = (from + to) >> 1
    const [slot, id] = copies[middle] ?? [0, 0]
    if (from === to) out.op(OP.localGet, 1)
    else if (from + 1 === to) {
      out.u8(OP.i32Const).s32(id).op(OP.localGet, 1)
      out.op(OP.localGet, 0).u8(OP.i32Const).s32(slot).u8(OP.i32Eq).u8(OP.select)
    } else {
      out.op(OP.localGet, 0).u8(OP.i32Const).s32(slot).u8(OP.i32LtU).u8(OP.if).u8(I32)
      search(from, middle)
      out.u8(OP.else)
      search(middle, to)
      out.u8(OP.end)
    }
  }
  search(0, copies.length)
  return out.u8(OP.end).view()
}

/** Encodes `(id) -> i32`, which calls a copy and serves all requests until that call has returned. */
export function encodeTrampoline(runtime: TrampolineRuntime, callees: readonly Callee[]): Uint8Array {
  const [id, suspended, result] = [0, 1, 2]
  const out = new ByteWriter().u8(1).u8(2).u8(I32)
  const count = (opcode: number): ByteWriter =>
    out.op(OP.localGet, suspended).op(OP.i32Const, 1).u8(opcode).op(OP.localSet, suspended)
  out.u8(OP.loop).u8(EMPTY_BLOCK_TYPE).u8(OP.block).u8(I32)
  for (const _ of callees) out.u8(OP.block).u8(EMPTY_BLOCK_TYPE)
  out.op(OP.localGet, id).op(OP.brTable, callees.length - 1)
  for (const label of callees.keys()) out.u32(label)
  for (const [at, { opcode, index, type }] of callees.entries()) {
    out.u8(OP.end)
    // A copy that resumes ignores its arguments.
    for (const argument of type.params.keys()) out.op(OP.globalGet, runtime.firstArgument + argument)
    if (opcode === OP.call) out.op(opcode, index)
    else out.op(OP.globalGet, runtime.tableSlot).op(opcode, index).u8(0)
    if (type.results.length === 0) out.op(OP.i32Const, 0)
    out.op(OP.br, callees.length - 1 - at)
  }
  out.u8(OP.end).op(OP.localSet, result)

  out.op(OP.globalGet, runtime.unwinding).u8(OP.if).u8(EMPTY_BLOCK_TYPE)
  out.op(OP.i32Const, 0).op(OP.globalSet, runtime.unwinding)
  count(OP.i32Add).op(OP.globalGet, runtime.callee).op(OP.localSet, id).op(OP.br, 1).u8(OP.end)

  out.op(OP.localGet, suspended).u8(OP.if).u8(EMPTY_BLOCK_TYPE)
  out.op(OP.localGet, result).u8(OP.i64ExtendU).op(OP.globalSet, runtime.firstResult)
  count(OP.i32Sub).op(OP.call, runtime.popFrame).op(OP.localSet, id).op(OP.br, 1).u8(OP.end)
  return out.u8(OP.end).op(OP.localGet, result).u8(OP.end).view()
}

/** The locals of the functions that push and pop a frame. A saved frame has its header, its copy's id, and then its words. */
const [HEADER, ID, ADDRESS] = [0, 1, 2]

/** Code that pushes a frame's number of words, which is the upper half of its header. */
function wordCount(): number[] {
  return [OP.localGet, HEADER, OP.i32Const, 16, OP.i32ShrU]
}

/** Writes code that pushes a frame's size, which is a multiple of 16 to keep the shadow stack aligned. */
function emitFrameBytes(out: ByteWriter): ByteWriter {
  out.op(OP.localGet, HEADER).op(OP.i32Const, 17).u8(OP.i32ShrU)
  return out.op(OP.i32Const, 1).u8(OP.i32Add).op(OP.i32Const, 4).u8(OP.i32Shl)
}

/** Encodes `(header, id) -> ()`, which moves a frame from the globals to the shadow stack. */
export function encodePushFrame(runtime: TrampolineRuntime, slots: number): Uint8Array {
  const out = new ByteWriter().u8(1).u8(1).u8(I32)
  emitFrameBytes(out.op(OP.globalGet, STACK_POINTER)).u8(OP.i32Sub)
  out.op(OP.localTee, ADDRESS).op(OP.globalSet, STACK_POINTER)
  for (const local of [HEADER, ID])
    out
      .op(OP.localGet, ADDRESS)
      .op(OP.localGet, local)
      .bytes([OP.i32Store, 2, 4 * local])
  emitForEachWord(out, wordCount(), slots, (slot) => {
    out.op(OP.localGet, ADDRESS).op(OP.globalGet, runtime.firstSlot + slot)
    out.op(OP.i64Store, 3).u32(8 + 8 * slot)
  })
  return out.u8(OP.end).view()
}

/** Encodes `() -> i32`, which moves the last frame from the shadow stack to the globals, and returns its copy's id. */
export function encodePopFrame(runtime: TrampolineRuntime, slots: number): Uint8Array {
  const out = new ByteWriter().u8(1).u8(3).u8(I32)
  out
    .op(OP.globalGet, STACK_POINTER)
    .op(OP.localTee, ADDRESS)
    .bytes([OP.i32Load, 2, 0])
    .op(OP.localSet, HEADER)
  out.op(OP.localGet, ADDRESS).bytes([OP.i32Load16U, 1, 0]).op(OP.globalSet, runtime.site)
  emitForEachWord(out, wordCount(), slots, (slot) => {
    out.op(OP.localGet, ADDRESS)
    out.op(OP.i64Load, 3).u32(8 + 8 * slot)
    out.op(OP.globalSet, runtime.firstSlot + slot)
  })
  emitFrameBytes(out.op(OP.localGet, ADDRESS)).u8(OP.i32Add).op(OP.globalSet, STACK_POINTER)
  out.op(OP.localGet, ADDRESS).bytes([OP.i32Load, 2, 4 * ID])
  return out.u8(OP.end).view()
}

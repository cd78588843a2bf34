import type { ByteWriter } from '../binary/writer.ts'
import type { BodyValidator } from '../validate/body.ts'
import { EDIT_KIND } from './edits.ts'
import {
  cachesFuelInLocal,
  chargedFrameBytes,
  type InstrumentationGlobals,
  planScratchLocals,
  type ScratchLocals,
} from './layout.ts'
import {
  EMPTY_BLOCK_TYPE,
  emitCanonicalNaN,
  emitCanonicalNaNBranch,
  emitFuelCharge,
  emitFuelChargeForLength,
  emitFuelCheck,
  emitFuelStore,
  emitTrapIfTrue,
  emitYieldPoint,
  type FuelLocation,
  OP,
  UNLIKELY_IF_BYTES,
} from './sequences.ts'

const I32 = 0x7f
const I64 = 0x7e
const F32 = 0x7d
const F64 = 0x7c
const V128 = 0x7b

/**
 * Writes the instrumented form of a validated function body, without the length prefix.
 * @param resultType block type of the function's results, signed LEB128
 * @returns the local that caches the fuel counter, or −1
 */
export function emitFunction(
  out: ByteWriter,
  body: BodyValidator,
  globals: InstrumentationGlobals,
  resultType: number,
): number {
  const { tape } = body
  const { bytes } = body.context
  const stackBytes = chargedFrameBytes(body)
  const scratch = planScratchLocals(body, stackBytes)
  emitLocals(out, body, scratch)
  emitEntry(out, body, globals, scratch, stackBytes)
  if (stackBytes > 0) {
    out.u8(OP.block)
    if (resultType >= 0) out.s32(resultType)
    else out.u8(resultType & 0x7f)
  }
  let copied = body.codeStart
  for (let index = 1; index < tape.length; index++) {
    const kind = tape.kind(index)
    const a = tape.a(index)
    if (kind === EDIT_KIND.charge && a === 0) continue
    if (kind === EDIT_KIND.canonical && tape.b(index) === 1) continue
    if (kind === EDIT_KIND.return && stackBytes === 0) continue
    if (kind === EDIT_KIND.exchangeArms && tape.b(index) === 0) continue
    const at = tape.at(index)
    if (at > copied) {
      out.range(bytes, copied, at)
      copied = at
    }
    copied += emitEdit(out, body, globals, scratch, index)
  }
  out.range(bytes, copied, body.reader.end)
  if (stackBytes > 0) {
    releaseFrame(out, globals, stackBytes)
    out.u8(OP.end)
  }
  return scratch.fuel
}

function emitLocals(out: ByteWriter, body: BodyValidator, scratch: ScratchLocals): void {
  out.u32(body.localGroups + scratch.count)
  out.range(body.context.bytes, body.localGroupsStart, body.codeStart)
  if (scratch.fuel >= 0) out.u8(1).u8(I64)
  if (scratch.stack >= 0) out.u8(1).u8(I32)
  if (scratch.length >= 0) out.u8(1).u8(I32)
  if (scratch.f32 >= 0) out.u8(1).u8(F32)
  if (scratch.f64 >= 0) out.u8(1).u8(F64)
  if (scratch.v128 >= 0) out.u8(1).u8(V128)
}

/**
 * Writes a function's prologue. The prologue charges fuel for the first instructions, and subtracts the function's frame size
 * from the stack budget. A single branch checks both counters by testing the sign of their bitwise OR. Small functions that make
 * no calls get no check, because the checks in their callers suffice.
 */
function emitEntry(
  out: ByteWriter,
  body: BodyValidator,
  globals: InstrumentationGlobals,
  scratch: ScratchLocals,
  stackBytes: number,
): void {
  const place = { local: scratch.fuel, kept: 'global' } as const
  const cost = body.tape.a(0)
  const { slices } = globals
  emitFuelCharge(out, globals, cost, place)
  if (stackBytes === 0) {
    if (scratch.checksEntry) emitFuelCheck(out, globals, place)
    return
  }
  out.u8(OP.globalGet).u32(globals.stack).u8(OP.i32Const).s32(stackBytes).u8(OP.i32Sub)
  out.u8(OP.localTee).u32(scratch.stack).u8(OP.globalSet).u32(globals.stack)
  out.u8(OP.localGet).u32(scratch.stack)
  if (scratch.checksEntry) {
    out.u8(OP.i64ExtendS).u8(OP.localGet).u32(scratch.fuel).u8(OP.i64Or)
    out.u8(OP.i64Const).u8(0).u8(OP.i64LtS)
  } else {
    out.u8(OP.i32Const).u8(0).u8(OP.i32LtS)
  }
  if (slices === null || !scratch.checksEntry) {
    emitTrapIfTrue(out)
    return
  }
  out.bytes(UNLIKELY_IF_BYTES).u8(OP.localGet).u32(scratch.stack).u8(OP.i32Const).u8(0).u8(OP.i32LtS)
  emitTrapIfTrue(out)
  releaseFrame(out, globals, stackBytes)
  emitYieldPoint(out, globals, slices, cost, place)
  out.u8(OP.end)
}

function releaseFrame(out: ByteWriter, globals: InstrumentationGlobals, stackBytes: number): void {
  out.u8(OP.globalGet).u32(globals.stack).u8(OP.i32Const).s32(stackBytes).u8(OP.i32Add)
  out.u8(OP.globalSet).u32(globals.stack)
}

function emitLoopHeader(
  out: ByteWriter,
  globals: InstrumentationGlobals,
  cost: number,
  place: FuelLocation,
): void {
  emitFuelCharge(out, globals, cost, place)
  if (globals.slices === null) {
    emitFuelCheck(out, globals, place)
    return
  }
  out.u8(OP.localGet).u32(place.local).u8(OP.i64Const).u8(0).u8(OP.i64LtS).bytes(UNLIKELY_IF_BYTES)
  emitYieldPoint(out, globals, globals.slices, cost, place)
  out.u8(OP.end)
}

/** Writes one edit and returns the number of original bytes that it replaces. */
function emitEdit(
  out: ByteWriter,
  body: BodyValidator,
  globals: InstrumentationGlobals,
  scratch: ScratchLocals,
  index: number,
): number {
  const { tape } = body
  const a = tape.a(index)
  const b = tape.b(index)
  const keeps = (loop: number): boolean => cachesFuelInLocal(body, loop)
  const kept: FuelLocation = { local: scratch.fuel, kept: 'local' }
  switch (tape.kind(index)) {
    case EDIT_KIND.charge:
      emitFuelCharge(out, globals, a, keeps(b) ? kept : { local: -1, kept: 'global' })
      return 0
    case EDIT_KIND.loopCharge:
      emitLoopHeader(out, globals, a, keeps(b) ? kept : { local: scratch.fuel, kept: 'global' })
      return 0
    case EDIT_KIND.beforeLoop:
      if (keeps(b) && !keeps(tape.loopParent[b] as number)) {
        out.u8(OP.globalGet).u32(globals.fuel).u8(OP.localSet).u32(scratch.fuel)
      }
      return 0
    case EDIT_KIND.afterLoop:
    case EDIT_KIND.leave:
      if (keeps(b) && !keeps(tape.c(index))) emitFuelStore(out, globals, scratch.fuel)
      return 0
    case EDIT_KIND.leaveIf:
      if (!keeps(b) || keeps(tape.c(index))) return 0
      out.u8(OP.if).u8(EMPTY_BLOCK_TYPE)
      emitFuelStore(out, globals, scratch.fuel)
      out
        .u8(OP.br)
        .u32(a + 1)
        .u8(OP.end)
      return instructionLength(body.context.bytes, tape.at(index))
    case EDIT_KIND.canonical:
      // Only resumable tasks have branch hints.
      if (globals.slices === null) emitCanonicalNaN(out, a, scratch)
      else emitCanonicalNaNBranch(out, a, scratch)
      return 0
    case EDIT_KIND.call:
      out.u8(OP.call).u32(b)
      return a
    case EDIT_KIND.memoryIndex:
      out.u8(b).u8(0)
      return a
    case EDIT_KIND.exchangeArms: {
      const at = tape.at(index)
      out.u8(OP.i32Eqz)
      out.range(body.context.bytes, at, at + a)
      out.u8(OP.else)
      return a
    }
    case EDIT_KIND.length: {
      out.u8(OP.localTee).u32(scratch.length)
      emitFuelChargeForLength(
        out,
        globals,
        a,
        scratch.length,
        keeps(b) ? kept : { local: scratch.fuel, kept: 'global' },
      )
      return 0
    }
    default:
      out.u8(OP.br).u32(a)
      return 1
  }
}

/** Returns the byte length of an instruction that has one LEB128 immediate. */
function instructionLength(bytes: Uint8Array, at: number): number {
  let end = at + 1
  while ((bytes[end] as number) >= 0x80) end++
  return end + 1 - at
}

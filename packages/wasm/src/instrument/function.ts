import type { ByteWriter } from '../binary/writer.ts'
import { MAX_UNCHARGED_LEAF_BYTES, STACK_FRAME_OVERHEAD_BYTES } from '../constants.ts'
import { FUEL_COSTS_V1 } from '../opcodes/costs.ts'
import {
  F32,
  F64,
  I32,
  I64,
  NAN_KIND_F32,
  NAN_KIND_F32X4,
  NAN_KIND_F64,
  NAN_KIND_F64X2,
  V128,
} from '../opcodes/types.ts'
import type { BodyValidator } from '../validate/body.ts'
import { EDIT_KIND } from './edits.ts'
import {
  EMPTY_BLOCK_TYPE,
  emitCanonicalNaN,
  emitCanonicalNaNBranch,
  emitFuelCharge,
  emitFuelChargeForLength,
  emitFuelCheck,
  emitFuelStore,
  emitLoopHeader,
  emitTrapIfTrue,
  emitYieldPoint,
  type FuelLocation,
  type InstrumentationGlobals,
  OP,
  UNLIKELY_IF_BYTES,
} from './sequences.ts'

/** The temporary locals that the pass adds to a function. The index of an unused one is −1. */
interface ScratchLocals {
  /** The types of the added locals. */
  readonly types: readonly number[]
  readonly fuel: number
  readonly stack: number
  readonly length: number
  /** The local for each `NAN_*` constant. */
  readonly nan: readonly number[]
  /** Whether fuel is checked at the function's entry. */
  readonly checksEntry: boolean
}

/** The stack budget that one call of this function is charged, in bytes; 0 if it is exempt. */
export function chargedFrameBytes(body: BodyValidator): number {
  const { signatureBytes, localBytes, operands, computedBytes } = body
  const bytes = STACK_FRAME_OVERHEAD_BYTES + signatureBytes + localBytes + operands.peakBytes + computedBytes
  return body.calls || bytes > MAX_UNCHARGED_LEAF_BYTES ? bytes : 0
}

/**
 * Writes the instrumented form of a validated function body, without the length prefix.
 * @param resultType block type of the function's results, signed LEB128
 * @param hasHints whether the function gets branch hints, so that NaN checks can be branches
 * @returns the locals that were added
 */
export function emitFunction(
  out: ByteWriter,
  body: BodyValidator,
  globals: InstrumentationGlobals,
  resultType: number,
  hasHints: boolean = globals.slices !== null,
): ScratchLocals {
  const { tape } = body
  const { bytes } = body.context
  const stackBytes = chargedFrameBytes(body)
  const scratch = planScratchLocals(body, stackBytes)
  const fuel: FuelLocation = { globals, local: scratch.fuel, isCached: false }
  out.u32(body.localGroups + scratch.types.length).range(bytes, body.localGroupsStart, body.codeStart)
  for (const type of scratch.types) out.u8(1).u8(type)
  emitEntry(out, fuel, tape.a(0), scratch, stackBytes)
  if (stackBytes > 0) out.u8(OP.block).s32(resultType)
  let copied = body.codeStart
  for (let index = 1; index < tape.length; index++) {
    const kind = tape.kind(index)
    if (kind === EDIT_KIND.charge && tape.a(index) === 0) continue
    if (kind === EDIT_KIND.canonical && tape.b(index) === 1) continue
    if (kind === EDIT_KIND.return && stackBytes === 0) continue
    if (kind === EDIT_KIND.exchangeArms && tape.b(index) === 0) continue
    const at = tape.at(index)
    if (at > copied) {
      out.range(bytes, copied, at)
      copied = at
    }
    copied += emitEdit(out, body, globals, scratch, index, hasHints)
  }
  out.range(bytes, copied, body.reader.end)
  if (stackBytes > 0) releaseFrame(out, globals, stackBytes).u8(OP.end)
  return scratch
}

function planScratchLocals({ tape, calls, localCount }: BodyValidator, stackBytes: number): ScratchLocals {
  let units = 0
  let needsFuel = false
  let needsLength = false
  let nanKinds = 0
  for (let index = 0; index < tape.length; index++) {
    const kind = tape.kind(index)
    if (kind === EDIT_KIND.charge || kind === EDIT_KIND.loopCharge) units += tape.a(index)
    if (kind === EDIT_KIND.loopCharge) needsFuel = true
    else if (kind === EDIT_KIND.length) needsFuel = needsLength = true
    else if (kind === EDIT_KIND.canonical && tape.b(index) === 0) nanKinds |= 1 << tape.a(index)
  }
  // Large leaf functions need a check too: thousands of consecutive calls could otherwise do unbounded work unchecked.
  const checksEntry = calls || units > FUEL_COSTS_V1.unchecked
  const types: number[] = []
  const add = (needed: boolean, type: number): number => (needed ? localCount + types.push(type) - 1 : -1)
  const has = (nanKind: number): boolean => (nanKinds & (1 << nanKind)) !== 0
  const fuel = add(needsFuel || checksEntry, I64)
  const stack = add(stackBytes > 0, I32)
  const length = add(needsLength, I32)
  const scalars = [add(has(NAN_KIND_F32), F32), add(has(NAN_KIND_F64), F64)]
  const vector = add(has(NAN_KIND_F32X4) || has(NAN_KIND_F64X2), V128)
  return { types, fuel, stack, length, nan: [-1, ...scalars, vector, vector], checksEntry }
}

/**
 * Writes a function's prologue. The prologue charges fuel for the first instructions, and subtracts the function's frame size
 * from the stack budget. A single branch checks both counters by testing the sign of their bitwise OR. Small functions that make
 * no calls get no check, because the checks in their callers suffice.
 */
function emitEntry(
  out: ByteWriter,
  fuel: FuelLocation,
  cost: number,
  scratch: ScratchLocals,
  stackBytes: number,
): void {
  const { globals } = fuel
  const { stack, checksEntry } = scratch
  emitFuelCharge(out, fuel, cost)
  if (stackBytes === 0) {
    if (checksEntry) emitFuelCheck(out, fuel)
    return
  }
  out.op(OP.globalGet, globals.stack).u8(OP.i32Const).s32(stackBytes).u8(OP.i32Sub)
  out.op(OP.localTee, stack).op(OP.globalSet, globals.stack).op(OP.localGet, stack)
  if (checksEntry)
    out.u8(OP.i64ExtendS).op(OP.localGet, fuel.local).u8(OP.i64Or).u8(OP.i64Const).u8(0).u8(OP.i64LtS)
  else out.u8(OP.i32Const).u8(0).u8(OP.i32LtS)
  if (globals.slices === null || !checksEntry) emitTrapIfTrue(out)
  else {
    emitTrapIfTrue(out.bytes(UNLIKELY_IF_BYTES).op(OP.localGet, stack).u8(OP.i32Const).u8(0).u8(OP.i32LtS))
    emitYieldPoint(releaseFrame(out, globals, stackBytes), fuel, globals.slices, cost)
    out.u8(OP.end)
  }
}

function releaseFrame(out: ByteWriter, { stack }: InstrumentationGlobals, stackBytes: number): ByteWriter {
  return out.op(OP.globalGet, stack).u8(OP.i32Const).s32(stackBytes).u8(OP.i32Add).op(OP.globalSet, stack)
}

/** Writes one edit and returns the number of original bytes that it replaces. */
function emitEdit(
  out: ByteWriter,
  { tape, context: { bytes } }: BodyValidator,
  globals: InstrumentationGlobals,
  scratch: ScratchLocals,
  index: number,
  hasHints: boolean,
): number {
  const at = tape.at(index)
  const a = tape.a(index)
  const b = tape.b(index)
  /** Whether a loop (−1 for none) caches fuel in a local, which it can if it makes no calls. */
  const caches = (loop: number): boolean => loop >= 0 && tape.loopCalls[loop] === false
  const fuel: FuelLocation = { globals, local: scratch.fuel, isCached: caches(b) }
  switch (tape.kind(index)) {
    case EDIT_KIND.charge:
      emitFuelCharge(out, fuel.isCached ? fuel : { globals, local: -1, isCached: false }, a)
      return 0
    case EDIT_KIND.loopCharge:
      emitLoopHeader(out, fuel, a)
      return 0
    case EDIT_KIND.beforeLoop:
      if (fuel.isCached && !caches(tape.loopParent[b]!))
        out.op(OP.globalGet, globals.fuel).op(OP.localSet, fuel.local)
      return 0
    case EDIT_KIND.afterLoop:
    case EDIT_KIND.leave:
      if (fuel.isCached && !caches(tape.c(index))) emitFuelStore(out, fuel)
      return 0
    case EDIT_KIND.leaveIf:
      if (!fuel.isCached || caches(tape.c(index))) return 0
      emitFuelStore(out.u8(OP.if).u8(EMPTY_BLOCK_TYPE), fuel)
      out.op(OP.br, a + 1).u8(OP.end)
      return instructionLength(bytes, at)
    case EDIT_KIND.canonical:
      if (hasHints) emitCanonicalNaNBranch(out, a, scratch.nan[a]!)
      else emitCanonicalNaN(out, a, scratch.nan[a]!)
      return 0
    case EDIT_KIND.call:
      out.op(OP.call, b)
      return a
    case EDIT_KIND.memoryIndex:
      out.op(b, 0)
      return a
    case EDIT_KIND.exchangeArms:
      out.u8(OP.i32Eqz).range(bytes, at, at + a)
      out.u8(OP.else)
      return a
    case EDIT_KIND.length:
      emitFuelChargeForLength(out.op(OP.localTee, scratch.length), fuel, a, scratch.length)
      return 0
    default:
      out.op(OP.br, a)
      return 1
  }
}

/** Returns the byte length of an instruction that has one LEB128 immediate. */
function instructionLength(bytes: Uint8Array, at: number): number {
  let end = at + 1
  while ((bytes[end] as number) >= 0x80) end++
  return end + 1 - at
}

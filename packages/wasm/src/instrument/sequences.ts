import type { ByteWriter } from '../binary/writer.ts'
import { FUEL_COSTS_V1 } from '../opcodes/costs.ts'
import { NAN_KIND_F32, NAN_KIND_F32X4, NAN_KIND_F64 } from '../opcodes/types.ts'
import { LENGTH_OPERAND_UNIT } from './edits.ts'
import type { InstrumentationGlobals, ResumableFuelGlobals, ScratchLocals } from './layout.ts'

/** Opcodes that the pass itself writes. */
export const OP = {
  unreachable: 0x00,
  nop: 0x01,
  block: 0x02,
  loop: 0x03,
  if: 0x04,
  else: 0x05,
  end: 0x0b,
  br: 0x0c,
  brIf: 0x0d,
  brTable: 0x0e,
  return: 0x0f,
  call: 0x10,
  callIndirect: 0x11,
  drop: 0x1a,
  select: 0x1b,
  localGet: 0x20,
  localSet: 0x21,
  localTee: 0x22,
  globalGet: 0x23,
  globalSet: 0x24,
  i32Load: 0x28,
  i64Load: 0x29,
  i32Load16U: 0x2f,
  i32Store: 0x36,
  i64Store: 0x37,
  i32Const: 0x41,
  i64Const: 0x42,
  i32Eqz: 0x45,
  i32Eq: 0x46,
  i32LtS: 0x48,
  i32LtU: 0x49,
  i32GtU: 0x4b,
  i32LeU: 0x4d,
  i64Eqz: 0x50,
  i64LtS: 0x53,
  i64LeU: 0x58,
  f32Ge: 0x60,
  f64Ge: 0x66,
  i32Add: 0x6a,
  i32Sub: 0x6b,
  i32And: 0x71,
  i32Or: 0x72,
  i32Shl: 0x74,
  i32ShrU: 0x76,
  i64Add: 0x7c,
  i64Sub: 0x7d,
  i64Mul: 0x7e,
  i64Or: 0x84,
  i64Shl: 0x86,
  i64ShrU: 0x88,
  i32WrapI64: 0xa7,
  i64ExtendS: 0xac,
  i64ExtendU: 0xad,
  i32ReinterpretF32: 0xbc,
  i64ReinterpretF64: 0xbd,
  f32ReinterpretI32: 0xbe,
  f64ReinterpretI64: 0xbf,
} as const

export const EMPTY_BLOCK_TYPE = 0x40
/** Opens an `if` that resumable/branch-hints.ts marks as unlikely to be taken. */
export const UNLIKELY_IF_BYTES = [OP.if, EMPTY_BLOCK_TYPE, OP.nop]

const F32_NAN = [0x43, 0x00, 0x00, 0xc0, 0x7f]
const F64_NAN = [0x44, 0, 0, 0, 0, 0, 0, 0xf8, 0x7f]
const V128 = [0xfd, 0x0c]
const F32X4_NAN = [...V128, ...Array.from({ length: 4 }, () => F32_NAN.slice(1)).flat()]
const F64X2_NAN = [...V128, ...F64_NAN.slice(1), ...F64_NAN.slice(1)]
const F32X4_EQ = [0xfd, 0x41]
const F64X2_EQ = [0xfd, 0x47]
const F32X4_NE = [0xfd, 0x42]
const F64X2_NE = [0xfd, 0x48]
const BITSELECT = [0xfd, 0x52]
const ANY_TRUE = [0xfd, 0x53]

/**
 * Replaces a NaN on the stack with the canonical NaN. Scalars are tested with x ≥ x: like x = x it is false only for
 * NaN, but on x86 it takes one branch instead of two.
 */
export function emitCanonicalNaN(out: ByteWriter, shape: number, scratch: ScratchLocals): void {
  const scalar = shape === NAN_KIND_F32 || shape === NAN_KIND_F64
  const local = shape === NAN_KIND_F32 ? scratch.f32 : shape === NAN_KIND_F64 ? scratch.f64 : scratch.v128
  out.u8(OP.localTee).u32(local)
  if (scalar) out.bytes(shape === NAN_KIND_F32 ? F32_NAN : F64_NAN)
  else out.bytes(shape === NAN_KIND_F32X4 ? F32X4_NAN : F64X2_NAN)
  out.u8(OP.localGet).u32(local).u8(OP.localGet).u32(local)
  if (scalar) out.u8(shape === NAN_KIND_F32 ? OP.f32Ge : OP.f64Ge).u8(OP.select)
  else out.bytes(shape === NAN_KIND_F32X4 ? F32X4_EQ : F64X2_EQ).bytes(BITSELECT)
}

/** Like {@link emitCanonicalNaN}, but with a branch hinted as unlikely, which keeps the replacement off the hot path. */
export function emitCanonicalNaNBranch(out: ByteWriter, shape: number, scratch: ScratchLocals): void {
  const scalar = shape === NAN_KIND_F32 || shape === NAN_KIND_F64
  const local = shape === NAN_KIND_F32 ? scratch.f32 : shape === NAN_KIND_F64 ? scratch.f64 : scratch.v128
  out.u8(OP.localTee).u32(local).u8(OP.localGet).u32(local)
  if (scalar) out.u8(shape === NAN_KIND_F32 ? OP.f32Ge : OP.f64Ge).u8(OP.i32Eqz)
  else out.bytes(shape === NAN_KIND_F32X4 ? F32X4_NE : F64X2_NE).bytes(ANY_TRUE)
  out.bytes(UNLIKELY_IF_BYTES)
  if (scalar) out.bytes(shape === NAN_KIND_F32 ? F32_NAN : F64_NAN)
  else emitCanonicalNaN(out.u8(OP.localGet).u32(local), shape, scratch)
  out.u8(OP.localSet).u32(local).u8(OP.end).u8(OP.localGet).u32(local)
}

/**
 * Where the generated code keeps the fuel counter. If `kept` is `global`, the counter is in the fuel global, and each charge also
 * copies it to the local variable with index `local` (−1 for no copy). If `kept` is `local`, the counter is only in that local
 * variable, as inside a loop without calls.
 */
export interface FuelLocation {
  readonly local: number
  readonly kept: 'global' | 'local'
}

/** Writes code that subtracts `cost` from the fuel counter. */
export function emitFuelCharge(
  out: ByteWriter,
  globals: InstrumentationGlobals,
  cost: number,
  place: FuelLocation,
): void {
  readFuel(out, globals, place)
  out.u8(OP.i64Const).s32(cost).u8(OP.i64Sub)
  writeFuel(out, globals, place)
}

function readFuel(out: ByteWriter, globals: InstrumentationGlobals, place: FuelLocation): void {
  if (place.kept === 'local') out.u8(OP.localGet).u32(place.local)
  else out.u8(OP.globalGet).u32(globals.fuel)
}

function writeFuel(out: ByteWriter, globals: InstrumentationGlobals, place: FuelLocation): void {
  if (place.kept === 'local') {
    out.u8(OP.localSet).u32(place.local)
    return
  }
  if (place.local >= 0) out.u8(OP.localTee).u32(place.local)
  out.u8(OP.globalSet).u32(globals.fuel)
}

/** Writes fuel back to the global. */
export function emitFuelStore(out: ByteWriter, globals: InstrumentationGlobals, local: number): void {
  out.u8(OP.localGet).u32(local).u8(OP.globalSet).u32(globals.fuel)
}

/** Writes code that traps, leaving the fuel global negative, when the task's total fuel is used up. */
export function emitFuelCheck(out: ByteWriter, globals: InstrumentationGlobals, place: FuelLocation): void {
  out.u8(OP.localGet).u32(place.local)
  if (globals.slices !== null) out.u8(OP.globalGet).u32(globals.slices.reserve).u8(OP.i64Add)
  out.u8(OP.i64Const).u8(0).u8(OP.i64LtS).u8(OP.if).u8(EMPTY_BLOCK_TYPE)
  if (place.kept === 'local') emitFuelStore(out, globals, place.local)
  out.u8(OP.unreachable).u8(OP.end)
}

/**
 * Writes code that suspends the task when the step's fuel is used up. The last fuel charge runs again when the task resumes, so
 * the code refunds that charge, `cost`. Inside a loop that counts fuel in a local, the code also saves the outdated value of the
 * fuel global, because a later trap in the loop reports that value.
 */
export function emitYieldPoint(
  out: ByteWriter,
  globals: InstrumentationGlobals,
  slices: ResumableFuelGlobals,
  cost: number,
  place: FuelLocation,
): void {
  out.u8(OP.i64Const).s32(cost)
  if (place.kept === 'local') {
    out.u8(OP.globalSet).u32(slices.loopCredit)
    out.u8(OP.globalGet).u32(globals.fuel).u8(OP.localGet).u32(place.local).u8(OP.i64Sub)
    emitFuelStore(out, globals, place.local)
  }
  out.u8(OP.globalSet).u32(slices.globalCredit).u8(OP.call).u32(slices.yieldMarker)
}

export function emitTrapIfTrue(out: ByteWriter): void {
  out.u8(OP.if).u8(EMPTY_BLOCK_TYPE).u8(OP.unreachable).u8(OP.end)
}

/** Writes code that charges fuel for the length in the local `length`, and traps if the fuel is used up. */
export function emitFuelChargeForLength(
  out: ByteWriter,
  globals: InstrumentationGlobals,
  how: number,
  length: number,
  place: FuelLocation,
): void {
  readFuel(out, globals, place)
  out.u8(OP.localGet).u32(length)
  if (how === LENGTH_OPERAND_UNIT.pages) {
    const most = FUEL_COSTS_V1.memoryGrowPages
    out.u8(OP.i32Const).s32(most).u8(OP.localGet).u32(length).u8(OP.i32Const).s32(most)
    out.u8(OP.i32LtU).u8(OP.select)
  }
  out.u8(OP.i64ExtendU)
  if (how === LENGTH_OPERAND_UNIT.memoryBytes)
    out.u8(OP.i64Const).s32(FUEL_COSTS_V1.bulkBytesShift).u8(OP.i64ShrU)
  else if (how === LENGTH_OPERAND_UNIT.pages)
    out.u8(OP.i64Const).s32(FUEL_COSTS_V1.memoryGrowPage).u8(OP.i64Mul)
  out.u8(OP.i64Sub)
  writeFuel(out, globals, place)
  emitFuelCheck(out, globals, place)
}

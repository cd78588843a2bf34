import type { ByteWriter } from '../binary/writer.ts'
import { FUEL_COSTS_V1 } from '../opcodes/costs.ts'
import { NAN_KIND_F32, NAN_KIND_F32X4, NAN_KIND_F64, NAN_KIND_F64X2 } from '../opcodes/types.ts'
import { LENGTH_OPERAND_UNIT } from './edits.ts'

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
  memorySize: 0x3f,
  memoryGrow: 0x40,
  i32Const: 0x41,
  i64Const: 0x42,
  f32Const: 0x43,
  f64Const: 0x44,
  i32Eqz: 0x45,
  i32Eq: 0x46,
  i32LtS: 0x48,
  i32LtU: 0x49,
  i32GtU: 0x4b,
  i32LeU: 0x4d,
  i64Eqz: 0x50,
  i64LtS: 0x53,
  i64LeS: 0x57,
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

const F32_NAN = [0x00, 0x00, 0xc0, 0x7f]
const F64_NAN = [0, 0, 0, 0, 0, 0, 0xf8, 0x7f]
const V128_CONST = [0xfd, 0x0c]
const BITSELECT = [0xfd, 0x52]
const ANY_TRUE = [0xfd, 0x53]

/**
 * The code for each float type: `nan` pushes the canonical NaN. Given two copies of a value, `select` chooses between that value
 * and the NaN, and `isNaN` tests it. Scalars are tested with x ≥ x: like x = x it is false only for NaN, but on x86 it takes one
 * branch instead of two. Vectors are tested with `eq` and `ne`.
 */
const NAN_CODE: Readonly<Record<number, Record<'nan' | 'select' | 'isNaN', number[]>>> = {
  [NAN_KIND_F32]: {
    nan: [OP.f32Const, ...F32_NAN],
    select: [OP.f32Ge, OP.select],
    isNaN: [OP.f32Ge, OP.i32Eqz],
  },
  [NAN_KIND_F64]: {
    nan: [OP.f64Const, ...F64_NAN],
    select: [OP.f64Ge, OP.select],
    isNaN: [OP.f64Ge, OP.i32Eqz],
  },
  [NAN_KIND_F32X4]: {
    nan: [...V128_CONST, ...F32_NAN, ...F32_NAN, ...F32_NAN, ...F32_NAN],
    select: [0xfd, 0x41, ...BITSELECT],
    isNaN: [0xfd, 0x42, ...ANY_TRUE],
  },
  [NAN_KIND_F64X2]: {
    nan: [...V128_CONST, ...F64_NAN, ...F64_NAN],
    select: [0xfd, 0x47, ...BITSELECT],
    isNaN: [0xfd, 0x48, ...ANY_TRUE],
  },
}

/** Replaces a NaN on the stack with the canonical NaN. `local` is a scratch local of the value's type. */
export function emitCanonicalNaN(out: ByteWriter, kind: number, local: number): void {
  const { nan, select } = NAN_CODE[kind]!
  out.op(OP.localTee, local).bytes(nan).op(OP.localGet, local).op(OP.localGet, local).bytes(select)
}

/** Like {@link emitCanonicalNaN}, but with a branch hinted as unlikely, which keeps the replacement off the hot path. */
export function emitCanonicalNaNBranch(out: ByteWriter, kind: number, local: number): void {
  const code = NAN_CODE[kind]!
  out.op(OP.localTee, local).op(OP.localGet, local).bytes(code.isNaN).bytes(UNLIKELY_IF_BYTES)
  if (kind === NAN_KIND_F32 || kind === NAN_KIND_F64) out.bytes(code.nan)
  else emitCanonicalNaN(out.op(OP.localGet, local), kind, local)
  out.op(OP.localSet, local).u8(OP.end).op(OP.localGet, local)
}

/** Indices of the globals that the pass adds. */
export interface InstrumentationGlobals {
  readonly fuel: number
  readonly stack: number
  /** Null unless the task is resumable. In a resumable task, `fuel` holds only the current step's fuel. */
  readonly slices: ResumableFuelGlobals | null
}

/** Indices of the i64 globals that the fuel checks of a resumable task use. */
export interface ResumableFuelGlobals {
  /** The task's fuel beyond the current step. */
  readonly reserve: number
  /** The fuel to refund when the task resumes: to the global counter, and to a loop that counts its fuel in a local. */
  readonly globalCredit: number
  readonly loopCredit: number
  /** Index of a placeholder function. When the task is made resumable, code that suspends the task replaces each call to it. */
  readonly yieldMarker: number
}

/** Where the generated code keeps the fuel counter. */
export interface FuelLocation {
  readonly globals: InstrumentationGlobals
  /** The local to which each charge copies the counter, or −1 for no copy. */
  readonly local: number
  /** Whether the counter is only in the local and not in the fuel global, as inside a loop without calls. */
  readonly isCached: boolean
}

/** Writes code that subtracts `cost` from the fuel counter. */
export function emitFuelCharge(out: ByteWriter, fuel: FuelLocation, cost: number): void {
  writeFuel(readFuel(out, fuel).u8(OP.i64Const).s32(cost).u8(OP.i64Sub), fuel)
}

function readFuel(out: ByteWriter, { globals, local, isCached }: FuelLocation): ByteWriter {
  return isCached ? out.op(OP.localGet, local) : out.op(OP.globalGet, globals.fuel)
}

function writeFuel(out: ByteWriter, { globals, local, isCached }: FuelLocation): void {
  if (local >= 0) out.op(isCached ? OP.localSet : OP.localTee, local)
  if (!isCached) out.op(OP.globalSet, globals.fuel)
}

/** Writes fuel back to the global. */
export function emitFuelStore(out: ByteWriter, { globals, local }: FuelLocation): void {
  out.op(OP.localGet, local).op(OP.globalSet, globals.fuel)
}

/** Writes code that traps, leaving the fuel global negative, when the task's total fuel is used up. */
export function emitFuelCheck(out: ByteWriter, fuel: FuelLocation): void {
  const { slices } = fuel.globals
  out.op(OP.localGet, fuel.local)
  if (slices !== null) out.op(OP.globalGet, slices.reserve).u8(OP.i64Add)
  out.u8(OP.i64Const).u8(0).u8(OP.i64LtS).u8(OP.if).u8(EMPTY_BLOCK_TYPE)
  if (fuel.isCached) emitFuelStore(out, fuel)
  out.u8(OP.unreachable).u8(OP.end)
}

/** Writes code that charges `cost`, and traps or suspends the task if the fuel is used up. */
export function emitLoopHeader(out: ByteWriter, fuel: FuelLocation, cost: number): void {
  emitFuelCharge(out, fuel, cost)
  if (fuel.globals.slices === null) emitFuelCheck(out, fuel)
  else {
    out.op(OP.localGet, fuel.local).u8(OP.i64Const).u8(0).u8(OP.i64LtS).bytes(UNLIKELY_IF_BYTES)
    emitYieldPoint(out, fuel, fuel.globals.slices, cost)
    out.u8(OP.end)
  }
}

/**
 * Writes code that suspends the task when the step's fuel is used up. The last fuel charge runs again when the task resumes, so
 * the code refunds that charge, `cost`. Inside a loop that counts fuel in a local, the code also saves the outdated value of the
 * fuel global, because a later trap in the loop reports that value.
 */
export function emitYieldPoint(
  out: ByteWriter,
  fuel: FuelLocation,
  slices: ResumableFuelGlobals,
  cost: number,
): void {
  out.u8(OP.i64Const).s32(cost)
  if (fuel.isCached) {
    out.op(OP.globalSet, slices.loopCredit)
    emitFuelStore(out.op(OP.globalGet, fuel.globals.fuel).op(OP.localGet, fuel.local).u8(OP.i64Sub), fuel)
  }
  out.op(OP.globalSet, slices.globalCredit).op(OP.call, slices.yieldMarker)
}

export function emitTrapIfTrue(out: ByteWriter): void {
  out.u8(OP.if).u8(EMPTY_BLOCK_TYPE).u8(OP.unreachable).u8(OP.end)
}

/** Writes code that charges fuel for the length in the local `length`, and traps if the fuel is used up. */
export function emitFuelChargeForLength(
  out: ByteWriter,
  fuel: FuelLocation,
  unit: number,
  length: number,
): void {
  const { memoryGrowPages: maxPages, memoryGrowPage, bulkBytesShift } = FUEL_COSTS_V1
  readFuel(out, fuel).op(OP.localGet, length)
  if (unit === LENGTH_OPERAND_UNIT.pages) {
    out.u8(OP.i32Const).s32(maxPages).op(OP.localGet, length).u8(OP.i32Const).s32(maxPages)
    out.u8(OP.i32LtU).u8(OP.select).u8(OP.i64ExtendU).u8(OP.i64Const).s32(memoryGrowPage).u8(OP.i64Mul)
  } else out.u8(OP.i64ExtendU)
  if (unit === LENGTH_OPERAND_UNIT.memoryBytes) out.u8(OP.i64Const).s32(bulkBytesShift).u8(OP.i64ShrU)
  writeFuel(out.u8(OP.i64Sub), fuel)
  emitFuelCheck(out, fuel)
}

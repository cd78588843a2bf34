import type { ByteWriter } from '../binary/writer.ts'
import { F32, F64, I32, V128 } from '../opcodes/types.ts'
import { OP } from './sequences.ts'

const I64X2_SPLAT = [0xfd, 0x12]
const I64X2_EXTRACT_LANE = [0xfd, 0x1d]
const I64X2_REPLACE_LANE = [0xfd, 0x1e]

/** How many 64-bit words hold a value of this type in a checkpoint. */
export function checkpointWordCount(type: number): number {
  return type === V128 ? 2 : 1
}

/** Writes code that converts the value on the stack to an i64, bit for bit. `lane` selects the half of a vector. */
export function emitValueToWord(out: ByteWriter, type: number, lane: number): void {
  if (type === V128) out.bytes(I64X2_EXTRACT_LANE).u8(lane)
  if (type === F32) out.u8(OP.i32ReinterpretF32)
  if (type === F64) out.u8(OP.i64ReinterpretF64)
  if (type === F32 || type === I32) out.u8(OP.i64ExtendU)
}

/** The inverse of {@link emitValueToWord}. For lane 1, the vector built from lane 0 must lie below the word on the stack. */
export function emitWordToValue(out: ByteWriter, type: number, lane: number): void {
  if (type === V128 && lane === 0) out.bytes(I64X2_SPLAT)
  if (type === V128 && lane === 1) out.bytes(I64X2_REPLACE_LANE).u8(1)
  if (type === F32 || type === I32) out.u8(OP.i32WrapI64)
  if (type === F32) out.u8(OP.f32ReinterpretI32)
  if (type === F64) out.u8(OP.f64ReinterpretI64)
}

/** Writes code that pushes a zero of each type. */
export function emitZeros(out: ByteWriter, types: Iterable<number>): void {
  for (const type of types) emitWordToValue(out.u8(OP.i64Const).u8(0), type, 0)
}

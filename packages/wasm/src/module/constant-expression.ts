import type { ByteReader } from '../binary/reader.ts'
import { refuseModule } from '../errors.ts'
import { F32, F64, I32, I64, typeName, V128 } from '../opcodes/types.ts'
import type { ConstantExpression, GlobalType } from './model.ts'

/** The opcodes that the extended-const proposal allows: global.get, constants and integer arithmetic. */
const CONSTANT_OPCODES = [0x23, 0x41, 0x42, 0x43, 0x44, 0xfd, 0x6a, 0x6b, 0x6c, 0x7c, 0x7d, 0x7e]

/** Reads a constant expression: one constant or `global.get` of an imported constant, followed by `end`. */
export function readConstantExpression(
  reader: ByteReader,
  expected: number,
  globals: readonly GlobalType[],
): ConstantExpression {
  const start = reader.pos
  const { type, i32 = null } = readOperand(reader, globals)
  if (type !== expected) {
    refuseModule('wasm/invalid', start, `constant of ${typeName(type)} where ${typeName(expected)} is needed`)
  }
  const offset = reader.pos
  const last = reader.u8()
  if (last === 0x0b) return { start, end: reader.pos, i32 }
  if (!CONSTANT_OPCODES.includes(last)) refuseModule('wasm/invalid', offset, 'non-constant instruction')
  return refuseModule('wasm/extended-const', offset, 'constant expression of more than one instruction')
}

function readOperand(reader: ByteReader, globals: readonly GlobalType[]): { type: number; i32?: number } {
  const offset = reader.pos
  const opcode = reader.u8()
  switch (opcode) {
    case 0x41:
      return { type: I32, i32: reader.s32() }
    case 0x42:
      reader.skipS64()
      return { type: I64 }
    case 0x43:
      reader.skip(4)
      return { type: F32 }
    case 0x44:
      reader.skip(8)
      return { type: F64 }
    case 0xfd:
      if (reader.u32() !== 12) refuseModule('wasm/invalid', offset, 'non-constant instruction')
      reader.skip(16)
      return { type: V128 }
    case 0x23: {
      const index = reader.u32()
      const global = globals[index]
      if (global?.mutable !== false) refuseModule('wasm/invalid', offset, `constant from global ${index}`)
      if (!global.imported)
        refuseModule('wasm/extended-const', offset, 'constant from a global that is not imported')
      return { type: global.type }
    }
    case 0xd0:
    case 0xd2:
      return refuseModule('wasm/reference-types', offset, 'reference as a constant')
    case 0xfb:
      return refuseModule('wasm/gc', offset, 'garbage-collection instruction')
    default:
      return refuseModule('wasm/invalid', offset, 'non-constant instruction')
  }
}

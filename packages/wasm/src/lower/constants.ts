import type { ByteReader } from '../binary/reader.ts'
import { ByteWriter } from '../binary/writer.ts'
import { refuseModule } from '../errors.ts'
import { OP } from '../instrument/sequences.ts'
import { skipImmediates } from '../link/instructions.ts'
import { EXTENSION_OP, readLoweredType } from './instructions.ts'

/** The result of evaluating a constant expression: one equivalent instruction, and the value if that is an integer. */
export interface FoldedConstant {
  readonly code: Uint8Array
  readonly value?: bigint
}

const ARITHMETIC: ReadonlyMap<number, (a: bigint, b: bigint) => FoldedConstant> = new Map([
  [0x6a, (a, b) => integer(OP.i32Const, a + b)],
  [0x6b, (a, b) => integer(OP.i32Const, a - b)],
  [0x6c, (a, b) => integer(OP.i32Const, a * b)],
  [0x7c, (a, b) => integer(OP.i64Const, a + b)],
  [0x7d, (a, b) => integer(OP.i64Const, a - b)],
  [0x7e, (a: bigint, b: bigint) => integer(OP.i64Const, a * b)],
])

/**
 * Evaluates an extended constant expression, and reads its `end`.
 * @param globals the initial values of the globals that the module has defined so far
 * @throws AskeeError `wasm/*`
 */
export function foldConstant(reader: ByteReader, globals: readonly FoldedConstant[]): FoldedConstant {
  const stack: FoldedConstant[] = []
  for (;;) {
    const offset = reader.pos
    const opcode = reader.u8()
    const apply = ARITHMETIC.get(opcode)
    const invalid = (): never => refuseModule('wasm/invalid', offset, 'invalid constant expression')
    if (opcode === OP.end) return stack.length === 1 ? (stack[0] as FoldedConstant) : invalid()
    if (apply !== undefined) {
      const [b, a] = [stack.pop()?.value ?? invalid(), stack.pop()?.value ?? invalid()]
      stack.push(apply(a, b))
    } else if (opcode === OP.globalGet) stack.push(globals[reader.u32()] ?? invalid())
    else if (opcode === EXTENSION_OP.refNull) {
      readLoweredType(reader)
      stack.push(integer(OP.i64Const, 0n))
    } else {
      skipImmediates(reader, opcode, offset)
      const code = reader.bytes.subarray(offset, reader.pos)
      const isInteger = opcode === OP.i32Const || opcode === OP.i64Const
      stack.push(isInteger ? { code, value: signedValue(code.subarray(1)) } : { code })
    }
  }
}

function integer(opcode: number, exact: bigint): FoldedConstant {
  const value = BigInt.asIntN(opcode === OP.i32Const ? 32 : 64, exact)
  return { code: new ByteWriter(16).u8(opcode).s64(value).view(), value }
}

function signedValue(leb: Uint8Array): bigint {
  const bits = leb.reduceRight((value, byte) => (value << 7n) | BigInt(byte & 0x7f), 0n)
  return BigInt.asIntN(7 * leb.length, bits)
}

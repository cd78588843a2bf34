import { NUMERIC_SIGNATURES, SATURATING_SIGNATURES } from '../opcodes/numeric.ts'
import type { SignatureTable } from '../opcodes/signature.ts'
import { LANE_INSTRUCTIONS, SIMD_SIGNATURES, VECTOR_MAX_ALIGNMENT } from '../opcodes/simd.ts'
import type { Code } from './builder.ts'
import { call, f32Bits, f64Bits, get, globalGet, i32, i64, set, type as t, tee, u32 } from './builder.ts'
import type { FunctionScope, GeneratedFunction } from './generate-scope.ts'

function operationsOf(table: SignatureTable, prefix?: number) {
  return table.flatMap((signature, opcode) =>
    signature ? [{ signature, bytes: prefix === undefined ? [opcode] : [prefix, ...u32(opcode)] }] : [],
  )
}

/** The numeric and vector instructions without immediates, by result type. */
const OPERATIONS = Map.groupBy(
  [
    ...operationsOf(NUMERIC_SIGNATURES),
    ...operationsOf(SATURATING_SIGNATURES, 0xfc),
    ...operationsOf(SIMD_SIGNATURES, 0xfd),
  ],
  ({ signature }) => signature.result,
)

const INTERESTING_32 = [0, 1, -1, 2, 7, 31, 255, 65_535, 0x7fffffff, -0x80000000, 0x5555]
const INTERESTING_F32 = [
  0, 0x80000000, 0x3f800000, 0xbf800000, 0x7f800000, 0x7fc00000, 0xffa12345, 1, 0x4f000000,
]

/** Generates code that pushes one value of `valueType`. The greater `depth` is, the simpler the code. */
export function generateExpression(scope: FunctionScope, valueType: number, depth: number): Code {
  const { random } = scope
  if (depth <= 0 || random.chance(12)) return leaf(scope, valueType)
  const choice = random.below(100)
  if (choice < 10) return load(scope, valueType, depth)
  if (choice < 15) return [generateExpression(scope, valueType, depth - 1), tee(scope.local(valueType))]
  if (choice < 20) return select(scope, valueType, depth)
  if (choice < 26) return typedIf(scope, valueType, depth)
  if (choice < 29) return typedBlock(scope, valueType, depth)
  if (choice < 33) return callFor(scope, valueType, depth) ?? leaf(scope, valueType)
  if (choice < 37 && valueType !== t.v128) return extractLane(scope, valueType, depth)
  if (choice < 40 && valueType === t.v128) return vectorSpecial(scope, depth)
  return operation(scope, valueType, depth)
}

function leaf(scope: FunctionScope, valueType: number): Code {
  const { random } = scope
  if (random.chance(50)) return get(scope.local(valueType))
  const global = scope.globalOf(valueType)
  if (global !== null && random.chance(30)) return globalGet(global)
  return generateConstant(scope, valueType)
}

export function generateConstant({ random }: Pick<FunctionScope, 'random'>, valueType: number): number[] {
  switch (valueType) {
    case t.i32:
      return i32(random.chance(60) ? random.pick(INTERESTING_32) : random.u32())
    case t.i64:
      return i64(random.chance(60) ? BigInt(random.pick(INTERESTING_32)) : BigInt(random.u32()) << 29n)
    case t.f32:
      return f32Bits(random.chance(60) ? random.pick(INTERESTING_F32) : random.u32())
    case t.f64:
      return random.chance(60)
        ? f64Bits((BigInt(random.pick(INTERESTING_F32)) << 32n) | BigInt(random.below(2)))
        : f64Bits((BigInt(random.u32()) << 32n) | BigInt(random.u32()))
    default:
      return [0xfd, 12, ...Array.from({ length: 16 }, () => random.below(256))]
  }
}

/** Generates an address that is usually in bounds. */
export function generateAddress(scope: FunctionScope, depth: number): Code {
  if (scope.random.chance(2)) return generateExpression(scope, t.i32, depth - 1)
  return [generateExpression(scope, t.i32, depth - 1), i32(0xffc0), 0x71]
}

const LOADS: ReadonlyMap<number, readonly number[]> = new Map([
  [t.i32, [0x28, 0x2c, 0x2d, 0x2e, 0x2f]],
  [t.i64, [0x29, 0x30, 0x31, 0x32, 0x33, 0x34, 0x35]],
  [t.f32, [0x2a]],
  [t.f64, [0x2b]],
])

function load(scope: FunctionScope, valueType: number, depth: number): Code {
  const { random } = scope
  const offset = u32(random.below(16))
  if (valueType === t.v128) {
    const opcode = random.pick([...VECTOR_MAX_ALIGNMENT.keys()].filter((code) => code !== 11))
    return [generateAddress(scope, depth), 0xfd, opcode, 0, offset]
  }
  return [generateAddress(scope, depth), random.pick(LOADS.get(valueType)!), 0, offset]
}

function select(scope: FunctionScope, valueType: number, depth: number): Code {
  const one = () => generateExpression(scope, valueType, depth - 1)
  return [one(), one(), generateExpression(scope, t.i32, depth - 1), 0x1b]
}

function typedIf(scope: FunctionScope, valueType: number, depth: number): Code {
  const condition = generateExpression(scope, t.i32, depth - 1)
  const arm = () => generateExpression(scope, valueType, depth - 1)
  return scope.inside([valueType], () => [condition, 0x04, valueType, arm(), 0x05, arm(), 0x0b])
}

/** Generates a block that has a result, and may be left early by a `br_if` with a value. */
function typedBlock(scope: FunctionScope, valueType: number, depth: number): Code {
  const operand = (type: number) => generateExpression(scope, type, depth - 1)
  return scope.inside([valueType], () => [0x02, valueType, operand(valueType), operand(t.i32), 0x0d, 0, 0x0b])
}

function extractLane(scope: FunctionScope, valueType: number, depth: number): Code {
  const codes = [...LANE_INSTRUCTIONS].filter(([, lane]) => lane.type === valueType && !lane.replaces)
  const [code, { lanes }] = scope.random.pick(codes)
  return [generateExpression(scope, t.v128, depth - 1), 0xfd, code, scope.random.below(lanes)]
}

function vectorSpecial(scope: FunctionScope, depth: number): Code {
  const { random } = scope
  const vector = generateExpression(scope, t.v128, depth - 1)
  if (random.chance(30)) {
    const lanes = Array.from({ length: 16 }, () => random.below(32))
    return [vector, generateExpression(scope, t.v128, depth - 1), 0xfd, 13, lanes]
  }
  if (random.chance(30)) {
    const exponent = random.below(4)
    const lane = random.below(16 >> exponent)
    return [generateAddress(scope, depth), vector, 0xfd, 84 + exponent, 0, 0, lane]
  }
  const [code, { lanes, type }] = random.pick([...LANE_INSTRUCTIONS].filter(([, lane]) => lane.replaces))
  const value = scope.observable(type, generateExpression(scope, type, depth - 1))
  return [vector, value, 0xfd, code, random.below(lanes)]
}

/** Generates an arbitrary numeric or vector instruction. */
function operation(scope: FunctionScope, valueType: number, depth: number): Code {
  const { random } = scope
  const { bytes, signature } = random.pick(OPERATIONS.get(valueType)!)
  const opcode = bytes[0] as number
  const traps = (opcode >= 0xa8 && opcode <= 0xab) || (opcode >= 0xae && opcode <= 0xb1)
  if (bytes.length === 1 && traps && !random.chance(4)) return leaf(scope, valueType)
  const sensitive = signature.ignores === 0
  const operands = signature.params.map((param, index) => {
    const operand = generateExpression(scope, param, depth - 1)
    // copysign, reinterpret and splat expose the bits of their operand.
    if (sensitive && (index === 1 || signature.params.length === 1)) return scope.observable(param, operand)
    return operand
  })
  const divides = (opcode >= 0x6d && opcode <= 0x70) || (opcode >= 0x7f && opcode <= 0x82)
  if (bytes.length === 1 && divides && !random.chance(4)) {
    operands.push(valueType === t.i32 ? [i32(1), 0x72] : [i64(1n), 0x84])
  }
  const code = [...operands, bytes]
  return signature.canonical >= 3 ? scope.observableVector(signature.canonical, code) : code
}

/** Generates a direct or indirect call that leaves one result of `type` on the stack. Other results are stored. */
function callFor(scope: FunctionScope, type: number, depth: number): Code | null {
  const found = scope.module.functions.filter(({ results }) => results.includes(type))
  if (found.length === 0) return null
  const target = scope.random.pick(found)
  const kept = target.results.indexOf(type)
  const home = scope.newLocal(type)
  const stores = target.results.map((result, index) => set(index === kept ? home : scope.local(result)))
  return [generateCall(scope, target, depth), stores.reverse(), get(home)]
}

export function generateCall(scope: FunctionScope, target: GeneratedFunction, depth: number): Code {
  const args = target.params.map((param) => generateExpression(scope, param, Math.min(depth - 1, 2)))
  if (!scope.random.chance(30)) return [...args, call(target.index)]
  const typeIndex = scope.module.typeOf(target.params, target.results)
  const position = scope.module.functions.indexOf(target)
  const index = scope.random.chance(95) ? position : scope.random.below(scope.module.tableSize + 1)
  return [...args, 0x41, index, 0x11, typeIndex, 0x00]
}

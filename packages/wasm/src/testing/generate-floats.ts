import { type Code, f32Bits, f64Bits, get, i32, set, type as t, tee, u32 } from './builder.ts'
import { generateCall } from './generate-expressions.ts'
import type { FunctionScope } from './generate-scope.ts'

const vector = (opcode: number): number[] => [0xfd, ...u32(opcode)]

/** Generates a call, or a statement that passes a float through a local or stores it where the task's output shows it. */
export function generateFloatStatement(scope: FunctionScope): Code {
  const { random } = scope
  if (random.chance(15)) {
    const target = random.pick(scope.module.functions)
    return [generateCall(scope, target, 1), target.results.map((type) => set(scope.local(type))).reverse()]
  }
  const type = random.pick([t.f32, t.f64, t.v128])
  const value = float(scope, type, random.below(3))
  if (random.chance(70)) return [value, set(scope.local(type))]
  return [i32(16 * random.below(64)), value, type === t.v128 ? vector(11) : 0x38 + t.f32 - type, 0, 0]
}

/** Generates a value that is often NaN: from arithmetic, with a payload that must be preserved, or either. */
function float(scope: FunctionScope, type: number, depth: number): Code {
  const { random } = scope
  const operand = (of = type): Code => float(scope, of, depth - 1)
  if (depth <= 0) {
    if (type === t.v128 || random.chance(70)) return get(scope.local(type))
    if (type === t.f32) return f32Bits(random.pick([0, 0xbf800000, 0xffa12345]))
    return f64Bits(random.pick([0n, 0xbffn << 52n, 0xfff4_0000_ffa1_2345n]))
  }
  if (random.chance(10)) return [operand(), tee(scope.local(type))]
  if (random.chance(10)) return [operand(), operand(), get(scope.local(t.i32)), 0x1b]
  const isWide = type === t.f64 || (type === t.v128 && random.chance(50))
  const choice = random.below(10)
  if (type !== t.v128) {
    // Counted from `abs`: neg 1, sqrt 6, add 7, mul 9, div 10, min 11 and copysign 13.
    const abs = isWide ? 0x99 : 0x8b
    if (choice < 5) return [operand(), operand(), abs + random.pick([7, 9, 10, 10, 11, 13])]
    if (choice < 8) return [operand(), abs + random.pick([0, 1, 6])]
    if (choice < 9) return [operand(t.v128), vector(isWide ? 33 : 31), random.below(2)]
    return isWide ? [operand(t.f32), 0xbb] : [operand(t.f64), 0xb6]
  }
  // Counted from `abs`: neg 1, sqrt 3, add 4, div 7, min 8, pmin 10 and pmax 11.
  const [abs, lane] = isWide ? [236, t.f64] : [224, t.f32]
  if (choice < 5) return [operand(), operand(), vector(abs + random.pick([4, 7, 7, 8, 10, 11]))]
  if (choice < 7) return [operand(), vector(abs + random.pick([0, 1, 3]))]
  if (choice < 8) return [operand(lane), vector(isWide ? 20 : 19)]
  if (choice < 9) return [operand(), operand(lane), vector(isWide ? 34 : 32), random.below(2)]
  const shift = random.pick([2, 4, 8])
  return [operand(), operand(), vector(13), Array.from({ length: 16 }, (_, byte) => byte + shift)]
}

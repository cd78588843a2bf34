/** Binary encodings of the value types. `ANY_TYPE` is the unknown type of an operand in unreachable code. */
export const I32 = 0x7f
export const I64 = 0x7e
export const F32 = 0x7d
export const F64 = 0x7c
export const V128 = 0x7b
export const ANY_TYPE = 0

const NAMES = { [I32]: 'i32', [I64]: 'i64', [F32]: 'f32', [F64]: 'f64', [V128]: 'v128', [ANY_TYPE]: 'any' }

export function typeName(type: number): string {
  return NAMES[type as keyof typeof NAMES] ?? `0x${type.toString(16)}`
}

export function isValueType(byte: number): boolean {
  return byte >= V128 && byte <= I32
}

/** The four float types, scalar and vector, whose NaNs the pass canonicalizes. 0 means none. */
export const NAN_KIND_F32 = 1
export const NAN_KIND_F64 = 2
export const NAN_KIND_F32X4 = 3
export const NAN_KIND_F64X2 = 4

import { FUEL_COSTS_V1 as C } from './costs.ts'
import type { SignatureOverrides, SignatureTable } from './signature.ts'
import { F32, F64, I32, I64, NAN_KIND_F32X4, NAN_KIND_F64X2, V128 } from './types.ts'

const RESERVED = [
  154, 162, 165, 166, 175, 176, 178, 179, 180, 187, 194, 197, 198, 207, 208, 210, 211, 212, 226, 238,
]

function build(): SignatureTable {
  const table: SignatureTable = new Array(256).fill(undefined)
  const put = (codes: number[], params: number[], result: number, rest?: SignatureOverrides) => {
    for (const code of codes)
      table[code] = { params, result, canonical: 0, ignores: 0, cost: C.simd, ...rest }
  }
  const unary = (codes: number[], rest?: SignatureOverrides) => put(codes, [V128], V128, rest)
  const binary = (codes: number[], rest?: SignatureOverrides) => put(codes, [V128, V128], V128, rest)
  const narrow = { canonical: NAN_KIND_F32X4, ignores: NAN_KIND_F32X4 }
  const wide = { canonical: NAN_KIND_F64X2, ignores: NAN_KIND_F64X2 }

  // From opcode 96 on, most instructions take two vectors. The exceptions are overridden below.
  binary(range(96, 247).filter((code) => !RESERVED.includes(code)))
  put([15, 16, 17], [I32], V128)
  put([18], [I64], V128)
  put([19], [F32], V128)
  put([20], [F64], V128)
  binary([14, ...range(35, 64)])
  binary(range(65, 70), { ignores: NAN_KIND_F32X4 })
  binary(range(71, 76), { ignores: NAN_KIND_F64X2 })
  unary([77])
  binary(range(78, 81))
  put([82], [V128, V128, V128], V128)
  put([83, 99, 100, 131, 132, 163, 164, 195, 196], [V128], I32)
  unary([96, 97, 98, 124, 125, 126, 127, 128, 129, 160, 161, 192, 193])
  unary([...range(135, 138), ...range(167, 170), ...range(199, 202)])
  put([107, 108, 109, 139, 140, 141, 171, 172, 173, 203, 204, 205], [V128, I32], V128)
  unary([94], { canonical: NAN_KIND_F32X4, ignores: NAN_KIND_F64X2 })
  unary([95], { canonical: NAN_KIND_F64X2, ignores: NAN_KIND_F32X4 })
  unary([103, 104, 105, 106], narrow)
  unary([116, 117, 122, 148], wide)
  unary([224, 225, 236, 237])
  unary([227], { ...narrow, cost: C.simdSquareRoot })
  unary([239], { ...wide, cost: C.simdSquareRoot })
  binary([228, 229, 230, 232, 233], narrow)
  binary([231], { ...narrow, cost: C.simdDivision })
  binary([240, 241, 242, 244, 245], wide)
  binary([243], { ...wide, cost: C.simdDivision })
  unary([248, 249], { ignores: NAN_KIND_F32X4 })
  unary([250, 251])
  unary([252, 253], { ignores: NAN_KIND_F64X2 })
  unary([254, 255])
  return table
}

function range(from: number, to: number): number[] {
  return Array.from({ length: to - from + 1 }, (_, index) => from + index)
}

/** Signatures of the vector instructions that have no immediates, by the opcode after the 0xfd prefix. */
export const SIMD_SIGNATURES: SignatureTable = build()

type Lane = { lanes: number; type: number; replaces: boolean }

/** The instructions for one shape of vector. The last of `codes` replaces a lane, and the others extract one. */
function laneInstructions(lanes: number, type: number, ...codes: number[]): [number, Lane][] {
  return codes.map((code) => [code, { lanes, type, replaces: code === codes.at(-1) }])
}

/** Lane count and lane type of the extract_lane and replace_lane instructions, by opcode. */
export const LANE_INSTRUCTIONS: ReadonlyMap<number, Lane> = new Map([
  ...laneInstructions(16, I32, 21, 22, 23),
  ...laneInstructions(8, I32, 24, 25, 26),
  ...laneInstructions(4, I32, 27, 28),
  ...laneInstructions(2, I64, 29, 30),
  ...laneInstructions(4, F32, 31, 32),
  ...laneInstructions(2, F64, 33, 34),
])

/** Maximum alignment exponent of each vector load and store, by opcode. */
export const VECTOR_MAX_ALIGNMENT: ReadonlyMap<number, number> = new Map([
  ...[4, 3, 3, 3, 3, 3, 3, 0, 1, 2, 3, 4].map((align, code): [number, number] => [code, align]),
  [92, 2],
  [93, 3],
])

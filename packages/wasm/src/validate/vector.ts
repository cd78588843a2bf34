import { refuseModule } from '../errors.ts'
import { FUEL_COSTS_V1 as C } from '../opcodes/costs.ts'
import { LANE_INSTRUCTIONS, SIMD_SIGNATURES, VECTOR_MAX_ALIGNMENT } from '../opcodes/simd.ts'
import { I32, V128 } from '../opcodes/types.ts'
import type { BodyValidator } from './body.ts'
import { validateAccessOperands, validateMemoryArgument } from './memory.ts'

const STORE = 11
const CONST = 12
const SHUFFLE = 13
const FIRST_LANE_ACCESS = 84
const FIRST_LANE_STORE = 88
const LAST_LANE_ACCESS = 91
const FIRST_RELAXED = 0x100
const LAST_RELAXED = 0x12f

/** Validates a vector instruction (prefix 0xfd). */
export function validateVectorInstruction(body: BodyValidator, offset: number): void {
  const { operands, reader } = body
  const opcode = reader.u32()
  const plain = SIMD_SIGNATURES[opcode]
  if (plain !== undefined) {
    body.plain(plain, offset)
    return
  }
  const lane = LANE_INSTRUCTIONS.get(opcode)
  const alignment = VECTOR_MAX_ALIGNMENT.get(opcode)
  if (lane !== undefined) {
    laneIndex(body, lane.lanes)
    if (lane.replaces) operands.pop(lane.type, offset)
    operands.pop(V128, offset)
    body.produce(lane.replaces ? V128 : lane.type, C.simd)
  } else if (alignment !== undefined) {
    validateMemoryArgument(body, alignment, offset)
    validateAccessOperands(body, V128, opcode === STORE, offset)
  } else if (opcode >= FIRST_LANE_ACCESS && opcode <= LAST_LANE_ACCESS) {
    const exponent = (opcode - FIRST_LANE_ACCESS) % 4
    validateMemoryArgument(body, exponent, offset)
    laneIndex(body, 16 >> exponent)
    operands.pop(V128, offset)
    operands.pop(I32, offset)
    if (opcode >= FIRST_LANE_STORE) body.charge(C.store)
    else body.produce(V128, C.load)
  } else if (opcode === CONST) {
    reader.skip(16)
    body.charge(C.simd)
    operands.push(V128)
  } else if (opcode === SHUFFLE) {
    for (let index = 0; index < 16; index++) laneIndex(body, 32)
    operands.pop(V128, offset)
    operands.pop(V128, offset)
    body.produce(V128, C.simd)
  } else if (opcode >= FIRST_RELAXED && opcode <= LAST_RELAXED) {
    refuseModule('wasm/relaxed-simd', offset, `relaxed instruction 0xfd ${opcode}`)
  } else refuseModule('wasm/malformed', offset, `unknown instruction 0xfd ${opcode}`)
}

function laneIndex({ reader }: BodyValidator, lanes: number): void {
  const lane = reader.u8()
  if (lane >= lanes) refuseModule('wasm/invalid', reader.pos - 1, `lane ${lane} of ${lanes}`)
}

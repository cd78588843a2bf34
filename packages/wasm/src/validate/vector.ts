import { refuseModule } from '../errors.ts'
import { FUEL_COSTS_V1 as C } from '../opcodes/costs.ts'
import { LANE_INSTRUCTIONS, SIMD_SIGNATURES, VECTOR_MAX_ALIGNMENT } from '../opcodes/simd.ts'
import { I32, V128 } from '../opcodes/types.ts'
import type { BodyValidator } from './body.ts'
import { validateMemoryArgument } from './memory.ts'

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
  const opcode = body.reader.u32()
  const plain = SIMD_SIGNATURES[opcode]
  if (plain !== undefined) {
    body.plain(plain, offset)
    return
  }
  const lane = LANE_INSTRUCTIONS.get(opcode)
  if (lane !== undefined) {
    laneInstruction(body, lane, offset)
    return
  }
  const alignment = VECTOR_MAX_ALIGNMENT.get(opcode)
  if (alignment !== undefined) {
    vectorAccess(body, opcode, alignment, offset)
    return
  }
  if (opcode >= FIRST_LANE_ACCESS && opcode <= LAST_LANE_ACCESS) {
    laneAccess(body, opcode, offset)
    return
  }
  const { operands, reader } = body
  if (opcode === CONST) {
    reader.skip(16)
    body.charge(C.simd)
    operands.push(V128)
    return
  }
  if (opcode === SHUFFLE) {
    for (let index = 0; index < 16; index++) laneIndex(body, 32)
    operands.pop(V128, offset)
    operands.pop(V128, offset)
    produce(body, C.simd)
    return
  }
  if (opcode >= FIRST_RELAXED && opcode <= LAST_RELAXED) {
    refuseModule('wasm/relaxed-simd', offset, `relaxed instruction 0xfd ${opcode}`)
  }
  refuseModule('wasm/malformed', offset, `unknown instruction 0xfd ${opcode}`)
}

function produce(body: BodyValidator, cost: number): void {
  body.charge(cost)
  body.operands.push(V128)
  body.computedBytes += 8
}

function laneInstruction(
  body: BodyValidator,
  lane: { lanes: number; type: number; replaces: boolean },
  offset: number,
): void {
  laneIndex(body, lane.lanes)
  const { operands } = body
  if (lane.replaces) operands.pop(lane.type, offset)
  operands.pop(V128, offset)
  if (lane.replaces) {
    produce(body, C.simd)
    return
  }
  body.charge(C.simd)
  operands.push(lane.type)
  body.computedBytes += 4
}

function vectorAccess(body: BodyValidator, opcode: number, alignment: number, offset: number): void {
  validateMemoryArgument(body, alignment, offset)
  const { operands } = body
  if (opcode === STORE) {
    operands.pop(V128, offset)
    operands.pop(I32, offset)
    body.charge(C.store)
    return
  }
  operands.pop(I32, offset)
  produce(body, C.load)
}

function laneAccess(body: BodyValidator, opcode: number, offset: number): void {
  const exponent = (opcode - FIRST_LANE_ACCESS) % 4
  validateMemoryArgument(body, exponent, offset)
  laneIndex(body, 16 >> exponent)
  const { operands } = body
  operands.pop(V128, offset)
  operands.pop(I32, offset)
  if (opcode >= FIRST_LANE_STORE) {
    body.charge(C.store)
    return
  }
  produce(body, C.load)
}

function laneIndex(body: BodyValidator, lanes: number): void {
  const at = body.reader.pos
  const lane = body.reader.u8()
  if (lane >= lanes) refuseModule('wasm/invalid', at, `lane ${lane} of ${lanes}`)
}

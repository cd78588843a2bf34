import { refuseModule } from '../errors.ts'
import { EDIT_KIND, LENGTH_OPERAND_UNIT } from '../instrument/edits.ts'
import { FUEL_COSTS_V1 as C } from '../opcodes/costs.ts'
import { SATURATING_SIGNATURES } from '../opcodes/numeric.ts'
import { I32 } from '../opcodes/types.ts'
import type { BodyValidator } from './body.ts'

/** Validates an instruction with the prefix 0xfc: a saturating conversion or a bulk operation. */
export function validatePrefixedInstruction(body: BodyValidator, offset: number): void {
  const opcode = body.reader.u32()
  const saturating = SATURATING_SIGNATURES[opcode]
  if (saturating !== undefined) {
    body.plain(saturating, offset)
    return
  }
  switch (opcode) {
    case 8:
      dataSegment(body, offset)
      memoryIndex(body, offset)
      bulk(body, LENGTH_OPERAND_UNIT.memoryBytes, offset)
      return
    case 9:
      dataSegment(body, offset)
      constantTables(body, offset, 'data.drop')
      body.charge(C.simple)
      return
    case 10:
      memoryIndex(body, offset)
      memoryIndex(body, offset)
      bulk(body, LENGTH_OPERAND_UNIT.memoryBytes, offset)
      return
    case 11:
      memoryIndex(body, offset)
      bulk(body, LENGTH_OPERAND_UNIT.memoryBytes, offset)
      return
    case 12:
      elementSegment(body, offset)
      tableIndex(body, offset)
      constantTables(body, offset, 'table.init')
      bulk(body, LENGTH_OPERAND_UNIT.elements, offset)
      return
    case 13:
      elementSegment(body, offset)
      constantTables(body, offset, 'elem.drop')
      body.charge(C.simple)
      return
    case 14:
      tableIndex(body, offset)
      tableIndex(body, offset)
      constantTables(body, offset, 'table.copy')
      bulk(body, LENGTH_OPERAND_UNIT.elements, offset)
      return
    default:
      if (opcode >= 15 && opcode <= 17) {
        refuseModule('wasm/reference-types', offset, `table.${['grow', 'size', 'fill'][opcode - 15]}`)
      }
      refuseModule('wasm/malformed', offset, `unknown instruction 0xfc ${opcode}`)
  }
}

/** Pops the three i32 operands of a bulk operation, and charges fuel according to the last operand, which is the length. */
function bulk(body: BodyValidator, length: number, offset: number): void {
  const { operands } = body
  for (let index = 0; index < 3; index++) operands.pop(I32, offset)
  body.charge(C.bulk)
  if (body.region >= 0) body.tape.add(offset, EDIT_KIND.length, length, body.frame.loop)
}

function constantTables(body: BodyValidator, offset: number, name: string): void {
  if (body.context.tables === 'constant') {
    refuseModule('wasm/not-checkpointable', offset, `${name} in a stepwise task`)
  }
}

function dataSegment(body: BodyValidator, offset: number): void {
  const index = body.reader.u32()
  const { dataSegments } = body.context
  if (dataSegments === null)
    refuseModule('wasm/malformed', offset, 'data segment used without a data count section')
  if (index >= dataSegments)
    refuseModule('wasm/invalid', offset, `data segment ${index}, which does not exist,`)
}

function elementSegment(body: BodyValidator, offset: number): void {
  const index = body.reader.u32()
  if (index >= body.context.elementSegments) {
    refuseModule('wasm/invalid', offset, `element segment ${index}, which does not exist,`)
  }
}

function memoryIndex(body: BodyValidator, offset: number): void {
  const index = body.reader.u32()
  if (!body.context.hasMemory) refuseModule('wasm/invalid', offset, 'memory instruction without a memory')
  if (index !== 0) refuseModule('wasm/multi-memory', offset, `memory ${index}`)
}

function tableIndex(body: BodyValidator, offset: number): void {
  const index = body.reader.u32()
  if (!body.context.hasTable) refuseModule('wasm/invalid', offset, 'table instruction without a table')
  if (index !== 0) refuseModule('wasm/reference-types', offset, `table ${index}`)
}

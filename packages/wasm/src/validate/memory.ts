import { refuseMissing, refuseModule } from '../errors.ts'
import { EDIT_KIND, LENGTH_OPERAND_UNIT } from '../instrument/edits.ts'
import { OP } from '../instrument/sequences.ts'
import { FUEL_COSTS_V1 as C } from '../opcodes/costs.ts'
import { SATURATING_SIGNATURES } from '../opcodes/numeric.ts'
import { F32, F64, I32, I64 } from '../opcodes/types.ts'
import type { BodyValidator } from './body.ts'

/** Value type and maximum alignment exponent of each load and of each store, in opcode order. */
const LOADS = {
  types: [I32, I64, F32, F64, I32, I32, I32, I32, I64, I64, I64, I64, I64, I64],
  alignments: [2, 3, 2, 3, 0, 0, 1, 1, 0, 0, 1, 1, 2, 2],
}
const STORES = {
  types: [I32, I64, F32, F64, I32, I32, I64, I64, I64],
  alignments: [2, 3, 2, 3, 0, 1, 0, 1, 2],
}

/** Validates a scalar load or store, and charges its fuel. */
export function validateMemoryAccess(body: BodyValidator, opcode: number, offset: number): void {
  const isStore = opcode >= OP.i32Store
  const { types, alignments } = isStore ? STORES : LOADS
  const index = opcode - (isStore ? OP.i32Store : OP.i32Load)
  validateMemoryArgument(body, alignments[index]!, offset)
  validateAccessOperands(body, types[index]!, isStore, offset)
}

export function validateAccessOperands(
  body: BodyValidator,
  type: number,
  isStore: boolean,
  offset: number,
): void {
  if (isStore) body.operands.pop(type, offset)
  body.operands.pop(I32, offset)
  if (isStore) body.charge(C.store)
  else body.produce(type, C.load)
}

/** Reads and validates the alignment and offset immediates of a memory access. */
export function validateMemoryArgument(body: BodyValidator, alignment: number, offset: number): void {
  const { reader } = body
  const at = reader.pos
  const flags = reader.u32()
  if (flags >= 64 && flags < 128) refuseModule('wasm/multi-memory', at, 'access to a memory by its index')
  if (flags >= 128) refuseModule('wasm/malformed', at, 'unknown flags of a memory access')
  if (flags > alignment)
    refuseModule('wasm/invalid', at, `alignment of 2^${flags} bytes, at most 2^${alignment},`)
  reader.u32()
  requireMemory(body, offset)
}

function requireMemory({ context }: BodyValidator, offset: number): void {
  if (context.memory === null) refuseModule('wasm/invalid', offset, 'memory instruction without a memory')
}

/** Validates memory.size or memory.grow. */
export function validateMemorySize(body: BodyValidator, opcode: number, offset: number): void {
  const { context, operands, reader, tape } = body
  if (reader.u32() !== 0) refuseModule('wasm/multi-memory', offset + 1, 'memory other than 0')
  requireMemory(body, offset)
  if (opcode === OP.memoryGrow) operands.pop(I32, offset)
  operands.push(I32)
  const length = reader.pos - offset
  if (opcode === OP.memorySize) body.charge(C.simple)
  else if (context.growWrapper === null)
    chargeForLength(body, C.memoryGrow, LENGTH_OPERAND_UNIT.pages, offset)
  else {
    body.charge(C.call)
    body.noteCall()
    tape.add(offset, EDIT_KIND.call, length, context.growWrapper)
    return
  }
  // A multi-byte encoding of memory index 0 is shortened, because wasmtime accepts only one byte.
  if (length > 2) tape.add(offset, EDIT_KIND.memoryIndex, length, opcode)
}

/** Charges `cost`, and more at run time according to the instruction's last operand, which is a length in `unit`. */
function chargeForLength(body: BodyValidator, cost: number, unit: number, offset: number): void {
  body.charge(cost)
  if (body.region >= 0) body.tape.add(offset, EDIT_KIND.length, unit, body.frame.loop)
}

interface BulkInstruction {
  readonly name: string
  /** The validators of the instruction's immediates. */
  readonly indices: readonly ((body: BodyValidator, offset: number) => void)[]
  /** The unit of the length operand. Absent for an instruction that has no operands. */
  readonly unit?: number
}

const { memoryBytes, elements } = LENGTH_OPERAND_UNIT
/** The bulk instructions, by the opcode after the 0xfc prefix. */
const BULK: Readonly<Record<number, BulkInstruction>> = {
  8: { name: 'memory.init', indices: [dataSegment, memoryIndex], unit: memoryBytes },
  9: { name: 'data.drop', indices: [dataSegment] },
  10: { name: 'memory.copy', indices: [memoryIndex, memoryIndex], unit: memoryBytes },
  11: { name: 'memory.fill', indices: [memoryIndex], unit: memoryBytes },
  12: { name: 'table.init', indices: [elementSegment, tableIndex], unit: elements },
  13: { name: 'elem.drop', indices: [elementSegment] },
  14: { name: 'table.copy', indices: [tableIndex, tableIndex], unit: elements },
}

/** Validates an instruction with the prefix 0xfc: a saturating conversion or a bulk operation. */
export function validatePrefixedInstruction(body: BodyValidator, offset: number): void {
  const opcode = body.reader.u32()
  const saturating = SATURATING_SIGNATURES[opcode]
  const bulk = BULK[opcode]
  if (saturating !== undefined) body.plain(saturating, offset)
  else if (bulk !== undefined) validateBulk(body, bulk, offset)
  else if (opcode > 17) refuseModule('wasm/malformed', offset, `unknown instruction 0xfc ${opcode}`)
  else refuseModule('wasm/reference-types', offset, `table.${['grow', 'size', 'fill'][opcode - 15]}`)
}

function validateBulk(body: BodyValidator, { name, indices, unit }: BulkInstruction, offset: number): void {
  for (const validateIndex of indices) validateIndex(body, offset)
  // Only the instructions that write memory leave the table and the segments unchanged.
  body.changesTables ||= unit !== memoryBytes
  if (body.changesTables && body.context.tables === 'constant')
    refuseModule('wasm/not-checkpointable', offset, `${name} in a stepwise task`)
  if (unit === undefined) body.charge(C.simple)
  else {
    for (let operand = 0; operand < 3; operand++) body.operands.pop(I32, offset)
    chargeForLength(body, C.bulk, unit, offset)
  }
}

function dataSegment({ reader, context }: BodyValidator, offset: number): void {
  const index = reader.u32()
  if (context.dataCount === null)
    refuseModule('wasm/malformed', offset, 'data segment used without a data count section')
  if (index >= context.dataCount) refuseMissing(offset, `data segment ${index}`)
}

function elementSegment({ reader, context }: BodyValidator, offset: number): void {
  const index = reader.u32()
  if (index >= context.elements.length) refuseMissing(offset, `element segment ${index}`)
}

function memoryIndex(body: BodyValidator, offset: number): void {
  const index = body.reader.u32()
  requireMemory(body, offset)
  if (index !== 0) refuseModule('wasm/multi-memory', offset, `memory ${index}`)
}

function tableIndex({ reader, context }: BodyValidator, offset: number): void {
  const index = reader.u32()
  if (context.table === null) refuseModule('wasm/invalid', offset, 'table instruction without a table')
  if (index !== 0) refuseModule('wasm/reference-types', offset, `table ${index}`)
}

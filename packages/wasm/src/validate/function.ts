import { refuseMissing, refuseModule } from '../errors.ts'
import { OP } from '../instrument/sequences.ts'
import type { FunctionType } from '../module/model.ts'
import { FUEL_COSTS_V1 as C } from '../opcodes/costs.ts'
import { NUMERIC_SIGNATURES } from '../opcodes/numeric.ts'
import { refuseInstruction } from '../opcodes/refused.ts'
import { ANY_TYPE, I32 } from '../opcodes/types.ts'
import type { BodyValidator } from './body.ts'
import { validateControlInstruction } from './control.ts'
import { validateMemoryAccess, validateMemorySize, validatePrefixedInstruction } from './memory.ts'
import { validateVectorInstruction } from './vector.ts'

/** Validates one function body and records what the pass will do to it, in one walk. @throws AskeeError `wasm/*` */
export function validateBody(body: BodyValidator, type: FunctionType, start: number, end: number): void {
  body.begin(type, start, end)
  while (!validateInstruction(body));
  const { reader } = body
  if (!reader.atEnd) refuseModule('wasm/malformed', reader.pos, 'instructions after the end of a function')
  body.tape.chargeInAdvance(C.inAdvance)
}

/** Validates the next instruction. @returns whether it was the function's last `end` */
export function validateInstruction(body: BodyValidator): boolean {
  const { reader } = body
  const offset = reader.pos
  const opcode = reader.u8()
  if (opcode >= 0x45 && opcode <= 0xc4) body.plain(NUMERIC_SIGNATURES[opcode]!, offset)
  else if (opcode >= OP.localGet && opcode <= OP.localTee) local(body, opcode, offset)
  else if (opcode >= OP.i32Const && opcode <= OP.f64Const) constant(body, opcode)
  else if (opcode >= OP.i32Load && opcode <= 0x3e) validateMemoryAccess(body, opcode, offset)
  else if (opcode <= OP.callIndirect) return validateControlInstruction(body, opcode, offset)
  else if (opcode === OP.globalGet || opcode === OP.globalSet) global(body, opcode, offset)
  else if (opcode === OP.drop) {
    body.charge(C.simple)
    body.operands.pop(ANY_TYPE, offset)
  } else if (opcode === OP.select) select(body, offset)
  else if (opcode === OP.memorySize || opcode === OP.memoryGrow) validateMemorySize(body, opcode, offset)
  else if (opcode === 0xfc) validatePrefixedInstruction(body, offset)
  else if (opcode === 0xfd) validateVectorInstruction(body, offset)
  else refuseInstruction(opcode, offset)
  return false
}

function local(body: BodyValidator, opcode: number, offset: number): void {
  const index = body.reader.u32()
  if (index >= body.localCount) refuseMissing(offset, `local ${index}`)
  body.charge(C.simple)
  const type = body.localTypes[index] as number
  if (opcode !== OP.localGet) body.operands.pop(type, offset)
  if (opcode !== OP.localSet) body.operands.push(type)
}

function global(body: BodyValidator, opcode: number, offset: number): void {
  const index = body.reader.u32()
  const { type, mutable } = body.context.globals[index] ?? refuseMissing(offset, `global ${index}`)
  body.charge(C.simple)
  if (opcode === OP.globalGet) body.operands.push(type)
  else if (mutable) body.operands.pop(type, offset)
  else refuseModule('wasm/invalid', offset, `write to constant global ${index}`)
}

function constant(body: BodyValidator, opcode: number): void {
  if (opcode === OP.i32Const) body.reader.s32()
  else if (opcode === OP.i64Const) body.reader.skipS64()
  else body.reader.skip(opcode === OP.f32Const ? 4 : 8)
  body.charge(C.simple)
  // The encodings of i32, i64, f32 and f64 descend while the opcodes of their constants ascend.
  body.operands.push(I32 - (opcode - OP.i32Const))
}

function select(body: BodyValidator, offset: number): void {
  const { operands } = body
  operands.pop(I32, offset)
  const second = operands.pop(ANY_TYPE, offset)
  body.produce(operands.pop(second, offset), C.simple)
}

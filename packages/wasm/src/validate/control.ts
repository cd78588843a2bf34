import { refuseMissing, refuseModule } from '../errors.ts'
import { EDIT_KIND } from '../instrument/edits.ts'
import { OP } from '../instrument/sequences.ts'
import { ADMISSION_LIMITS } from '../limits.ts'
import { type FunctionType, typeOfFunction } from '../module/model.ts'
import { FUEL_COSTS_V1 as C } from '../opcodes/costs.ts'
import { refuseInstruction } from '../opcodes/refused.ts'
import { I32 } from '../opcodes/types.ts'
import { type BodyValidator, FRAME_KIND, labelTypes } from './body.ts'

/** Validates a control instruction (opcodes 0x00–0x11), and returns whether it was the function's last `end`. */
export function validateControlInstruction(body: BodyValidator, opcode: number, offset: number): boolean {
  if (opcode === OP.end) return endBlock(body, offset)
  if (opcode >= OP.block && opcode <= OP.if) enterBlock(body, opcode, offset)
  else if (opcode === OP.br || opcode === OP.brIf) branch(body, opcode, offset)
  else if (opcode === OP.call) callDirect(body, offset)
  else if (opcode === OP.callIndirect) callIndirect(body, offset)
  else if (opcode === OP.else) elseArm(body, offset)
  else if (opcode === OP.brTable) branchTable(body, offset)
  else if (opcode === OP.return) returnFromFunction(body, offset)
  else if (opcode === OP.unreachable) {
    body.charge(C.simple)
    body.noteTrap(offset)
    body.unreachable()
  } else if (opcode !== OP.nop) refuseInstruction(opcode, offset)
  return false
}

function enterBlock(body: BodyValidator, opcode: number, offset: number): void {
  const { params, results } = body.readBlockType()
  const { operands, reader, tape } = body
  if (opcode === OP.if) {
    operands.pop(I32, offset)
    body.charge(C.simple)
  }
  operands.popAll(params, offset)
  body.pushFrame(opcode, params, results)
  if (opcode === OP.loop) body.enterLoop(offset)
  else if (opcode === OP.if && body.region >= 0) {
    const { frame } = body
    if (frame.loop >= 0) frame.exchange = tape.add(offset, EDIT_KIND.exchangeArms, reader.pos - offset, 0)
    body.beginRegion(reader.pos, body.region)
  }
}

function elseArm(body: BodyValidator, offset: number): void {
  const { frame, operands } = body
  if (frame.kind !== FRAME_KIND.if) refuseModule('wasm/invalid', offset, 'else without if')
  body.closeFrame(offset)
  // A reachable first arm falls through to the end, like a branch to it.
  if (body.region >= 0) frame.targeted = true
  frame.kind = FRAME_KIND.else
  operands.polymorphic = false
  operands.bytes = frame.bytes
  operands.pushAll(frame.params)
  if (frame.entryRegion >= 0) body.beginRegion(body.reader.pos, frame.entryRegion)
  else body.region = -1
}

function endBlock(body: BodyValidator, offset: number): boolean {
  const { frame } = body
  if (frame.kind === FRAME_KIND.if) {
    if (!sameTypes(frame.params, frame.results))
      refuseModule('wasm/invalid', offset, 'if without else whose parameters and results differ')
    // The arms are exchanged if the body ends with a branch back to a loop.
    if (frame.exchange >= 0 && body.wentBack === offset) body.tape.setFlag(frame.exchange)
  }
  return body.popFrame(offset)
}

function sameTypes(a: Uint8Array, b: Uint8Array): boolean {
  return a.length === b.length && a.every((type, index) => type === b[index])
}

function branch(body: BodyValidator, opcode: number, offset: number): void {
  const { operands, reader } = body
  const label = reader.u32()
  const target = body.target(label, offset)
  const types = labelTypes(target)
  const isConditional = opcode === OP.brIf
  if (isConditional) operands.pop(I32, offset)
  operands.popAll(types, offset)
  body.charge(C.simple)
  body.noteLeave(offset, isConditional && types.length === 0 ? EDIT_KIND.leaveIf : EDIT_KIND.leave, label)
  body.noteBranch(label)
  if (isConditional) {
    operands.pushAll(types)
    if (body.region >= 0) body.beginRegion(reader.pos, body.region)
  } else {
    if (target.kind === FRAME_KIND.loop) body.wentBack = reader.pos
    body.unreachable()
  }
}

function branchTable(body: BodyValidator, offset: number): void {
  const { operands, reader } = body
  const count = reader.count(ADMISSION_LIMITS.branchTargets, 'branch targets')
  operands.pop(I32, offset)
  let checked: Uint8Array | null = null
  let outermost = 0
  for (let index = 0; index <= count; index++) {
    const label = reader.u32()
    const types = labelTypes(body.target(label, offset))
    if (checked === null || (types !== checked && !sameTypes(types, checked))) {
      if (checked !== null && types.length !== checked.length) {
        refuseModule('wasm/invalid', offset, 'branch table whose targets take different values')
      }
      operands.check(types, offset)
      checked = types
    }
    body.noteBranch(label)
    if (label > outermost) outermost = label
  }
  body.noteLeave(offset, EDIT_KIND.leave, outermost)
  body.charge(C.branchTable)
  body.unreachable()
}

function returnFromFunction(body: BodyValidator, offset: number): void {
  const label = body.depth - 1
  body.operands.popAll(body.target(label, offset).results, offset)
  body.charge(C.simple)
  body.noteBranch(label)
  body.noteLeave(offset, EDIT_KIND.leave, label)
  body.tape.add(offset, EDIT_KIND.return, label, 0)
  body.unreachable()
}

function callDirect(body: BodyValidator, offset: number): void {
  const { context, reader } = body
  const index = reader.u32()
  const type = typeOfFunction(context, index) ?? refuseMissing(offset, `call of function ${index}`)
  body.charge(C.call)
  const wrapper = context.wrappers.get(index)
  if (wrapper !== undefined) body.tape.add(offset, EDIT_KIND.call, reader.pos - offset, wrapper)
  applyCall(body, type, offset)
}

function callIndirect(body: BodyValidator, offset: number): void {
  const { context, operands, reader } = body
  const typeIndex = reader.u32()
  const at = reader.pos
  const table = reader.u32()
  const type = context.types[typeIndex] ?? refuseMissing(offset, `call of type ${typeIndex}`)
  if (context.table === null) refuseModule('wasm/invalid', offset, 'call_indirect without a table')
  if (table !== 0) refuseModule('wasm/reference-types', at, `call through table ${table}`)
  operands.pop(I32, offset)
  body.charge(C.callIndirect)
  applyCall(body, type, offset)
}

function applyCall(body: BodyValidator, type: FunctionType, offset: number): void {
  body.operands.popAll(type.params, offset)
  body.operands.pushAll(type.results)
  body.noteCall()
}

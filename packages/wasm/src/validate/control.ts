import { refuseModule } from '../errors.ts'
import { EDIT_KIND } from '../instrument/edits.ts'
import { ADMISSION_LIMITS } from '../limits.ts'
import type { FunctionType } from '../module/model.ts'
import { FUEL_COSTS_V1 as C } from '../opcodes/costs.ts'
import { refuseInstruction } from '../opcodes/refused.ts'
import { I32 } from '../opcodes/types.ts'
import type { BodyValidator } from './body.ts'
import { type ControlFrame, FRAME_KIND } from './frame.ts'

/** Validates a control instruction (opcodes 0x00–0x11), and returns whether it was the function's last `end`. */
export function validateControlInstruction(body: BodyValidator, opcode: number, offset: number): boolean {
  switch (opcode) {
    case 0x00:
      body.charge(C.simple)
      body.noteTrap(offset)
      body.unreachable()
      return false
    case 0x01:
      return false
    case 0x02:
    case 0x03:
    case 0x04:
      enterBlock(body, opcode, offset)
      return false
    case 0x05:
      elseArm(body, offset)
      return false
    case 0x0b:
      return endBlock(body, offset)
    case 0x0c:
    case 0x0d:
      branch(body, opcode, offset)
      return false
    case 0x0e:
      branchTable(body, offset)
      return false
    case 0x0f:
      returnFromFunction(body, offset)
      return false
    case 0x10:
      callDirect(body, offset)
      return false
    case 0x11:
      callIndirect(body, offset)
      return false
    default:
      return refuseInstruction(opcode, offset)
  }
}

function enterBlock(body: BodyValidator, opcode: number, offset: number): void {
  const { params, results } = body.readBlockType()
  const { operands, reader } = body
  if (opcode === 0x04) {
    operands.pop(I32, offset)
    body.charge(C.simple)
  }
  operands.popAll(params, offset)
  body.pushFrame(
    opcode === 0x02 ? FRAME_KIND.block : opcode === 0x03 ? FRAME_KIND.loop : FRAME_KIND.if,
    params,
    results,
  )
  if (opcode === 0x03) body.enterLoop(offset)
  else if (opcode === 0x04 && body.region >= 0) {
    const { frame } = body
    if (frame.loop >= 0)
      frame.exchange = body.tape.add(offset, EDIT_KIND.exchangeArms, reader.pos - offset, 0)
    body.beginRegion(reader.pos, body.region)
  }
}

function elseArm(body: BodyValidator, offset: number): void {
  const { frame } = body
  if (frame.kind !== FRAME_KIND.if) refuseModule('wasm/invalid', offset, 'else without if')
  body.closeFrame(offset)
  // A reachable first arm falls through to the end, like a branch to it.
  if (body.region >= 0) frame.targeted = true
  frame.kind = FRAME_KIND.else
  const { operands } = body
  operands.polymorphic = false
  operands.bytes = frame.bytes
  operands.pushAll(frame.params)
  if (frame.entryRegion >= 0) body.beginRegion(body.reader.pos, frame.entryRegion)
  else body.region = -1
}

function endBlock(body: BodyValidator, offset: number): boolean {
  const { frame } = body
  if (frame.kind === FRAME_KIND.if && !sameTypes(frame.params, frame.results)) {
    refuseModule('wasm/invalid', offset, 'if without else whose parameters and results differ')
  }
  if (frame.kind === FRAME_KIND.if && frame.exchange >= 0 && body.wentBack === offset) {
    body.tape.exchangeArms(frame.exchange)
  }
  return body.popFrame(offset)
}

function sameTypes(a: Uint8Array, b: Uint8Array): boolean {
  return a.length === b.length && a.every((type, index) => type === b[index])
}

function labelTypes(frame: ControlFrame): Uint8Array {
  return frame.kind === FRAME_KIND.loop ? frame.params : frame.results
}

function branch(body: BodyValidator, opcode: number, offset: number): void {
  const { operands, reader } = body
  const label = reader.u32()
  const target = body.target(label, offset)
  const types = labelTypes(target)
  if (opcode === 0x0d) operands.pop(I32, offset)
  operands.popAll(types, offset)
  body.charge(C.simple)
  body.noteLeave(offset, opcode === 0x0d && types.length === 0 ? EDIT_KIND.leaveIf : EDIT_KIND.leave, label)
  body.noteBranch(label)
  if (opcode === 0x0c) {
    if (target.kind === FRAME_KIND.loop) body.wentBack = reader.pos
    body.unreachable()
    return
  }
  operands.pushAll(types)
  if (body.region >= 0) body.beginRegion(reader.pos, body.region)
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
  const type = context.types[context.functions[index] ?? -1]
  if (type === undefined)
    refuseModule('wasm/invalid', offset, `call of function ${index}, which does not exist,`)
  body.charge(C.call)
  const standIn = context.wrappers.get(index)
  if (standIn !== undefined) body.tape.add(offset, EDIT_KIND.call, reader.pos - offset, standIn)
  applyCall(body, type, offset)
}

function callIndirect(body: BodyValidator, offset: number): void {
  const { context, operands, reader } = body
  const typeIndex = reader.u32()
  const at = reader.pos
  const table = reader.u32()
  const type = context.types[typeIndex]
  if (type === undefined)
    refuseModule('wasm/invalid', offset, `call of type ${typeIndex}, which does not exist,`)
  if (!context.hasTable) refuseModule('wasm/invalid', offset, 'call_indirect without a table')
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

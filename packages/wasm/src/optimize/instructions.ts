import { ByteReader } from '../binary/reader.ts'
import { ByteWriter } from '../binary/writer.ts'
import { OP } from '../instrument/sequences.ts'
import { skipImmediates } from '../link/instructions.ts'
import type { ControlAction, ControlInstruction, Label, LoweredFunction } from '../resumable/model.ts'

/** Pseudo-opcodes for a control instruction, and for code that an optimization has written. */
export const [CONTROL, GENERATED] = [-1, -2]
export const [BULK_PREFIX, VECTOR_PREFIX] = [0xfc, 0xfd]

/** One instruction of a lowered function, encoded in `bytes[start, end)`. Each optimization rewrites a list of these. */
export interface Instruction {
  readonly opcode: number
  /** An index, an integer constant, or the opcode after a prefix. NaN for a long i64 constant. */
  readonly immediate: number
  readonly bytes: Uint8Array
  readonly start: number
  readonly end: number
  readonly action: ControlAction | null
}

const NO_BYTES = new Uint8Array(0)
const [scratch, encoded] = [new ByteWriter(), new ByteWriter()]

export function control(action: ControlAction): Instruction {
  return { opcode: CONTROL, immediate: 0, bytes: NO_BYTES, start: 0, end: 0, action }
}

/** Wraps code that may contain blocks, but no branch out of them. */
export function generated(write: (out: ByteWriter) => unknown): Instruction {
  scratch.clear()
  write(scratch)
  const bytes = scratch.view().slice()
  return { opcode: GENERATED, immediate: 0, bytes, start: 0, end: bytes.length, action: null }
}

export function matches(instruction: Instruction | undefined, opcode: number, immediate: number): boolean {
  return instruction?.opcode === opcode && instruction.immediate === immediate
}

/** Adds code that runs only if the function suspends at this call or yield point. Other instructions are returned unchanged. */
export function withCodeBeforeSave(instruction: Instruction, { bytes }: Instruction): Instruction {
  const { action } = instruction
  if (action?.kind !== 'call' && action?.kind !== 'yield') return instruction
  return control({ ...action, beforeSave: [...(action.beforeSave ?? []), bytes] })
}

export function decodeInstructions({ code: bytes, controls }: LoweredFunction): Instruction[] {
  const list: Instruction[] = []
  const reader = new ByteReader(bytes)
  for (const { action, codeEnd } of controls) {
    while (reader.pos < codeEnd) {
      const start = reader.pos
      const opcode = reader.u8()
      skipImmediates(reader, opcode, start)
      const end = reader.pos
      reader.pos = start + 1
      const immediate = readImmediate(reader, opcode, end - reader.pos)
      reader.pos = end
      list.push({ opcode, immediate, bytes, start, end, action: null })
    }
    list.push(control(action))
  }
  return list
}

function readImmediate(reader: ByteReader, opcode: number, length: number): number {
  if (length === 0 || opcode === OP.f32Const || opcode === OP.f64Const) return 0
  if (opcode === OP.i64Const) return length < 5 ? reader.s32() : Number.NaN
  return opcode === OP.i32Const ? reader.s32() : reader.u32()
}

/** The result's `code` is valid until the next call. */
export function encodeInstructions(list: readonly Instruction[]): Pick<LoweredFunction, 'code' | 'controls'> {
  const code = encoded
  code.clear()
  const controls: ControlInstruction[] = []
  for (const { bytes, start, end, action } of list) {
    if (action === null) code.range(bytes, start, end)
    else controls.push({ action, codeEnd: code.length, accessEnd: 0 })
  }
  return { code: code.view(), controls }
}

/** The labels to which a control instruction branches or falls through. */
export function successors(action: ControlAction): readonly Label[] {
  if (action.kind === 'loop') return [action.level.start]
  if (action.kind === 'if') return [action.otherwise]
  if (action.kind === 'br-table') return action.labels
  return 'label' in action && action.kind !== 'block' ? [action.label] : []
}

import type { ByteReader } from '../binary/reader.ts'
import { refuseModule } from '../errors.ts'
import { refuseInstruction } from '../opcodes/refused.ts'

/** Instructions that contain a module-level index, which linking must remap. */
export const OPCODES_WITH_INDEX = {
  call: 0x10,
  callIndirect: 0x11,
  globalGet: 0x23,
  globalSet: 0x24,
  memorySize: 0x3f,
  memoryGrow: 0x40,
} as const

/** Called for each instruction, before its immediates are read. Returns true if it has read them itself. */
export type InstructionVisitor = (opcode: number, offset: number) => boolean

/**
 * Iterates over the instructions of a function body, which starts with its local declarations, without validating them.
 *
 * @throws AskeeError `wasm/*` for instructions that no task may contain
 */
export function walkBody(reader: ByteReader, visit: InstructionVisitor): void {
  const groups = reader.u32()
  for (let group = 0; group < groups; group++) {
    reader.u32()
    reader.u8()
  }
  walkInstructions(reader, visit)
}

/** Like {@link walkBody}, for a reader that is already past the local declarations. */
export function walkInstructions(reader: ByteReader, visit: InstructionVisitor): void {
  while (!reader.atEnd) {
    const offset = reader.pos
    const opcode = reader.u8()
    if (!visit(opcode, offset)) skipImmediates(reader, opcode, offset)
  }
}

export function skipImmediates(reader: ByteReader, opcode: number, offset: number): void {
  // Arithmetic, comparisons, conversions; unreachable, nop, else, end, return, drop and select.
  if (opcode >= 0x45 && opcode <= 0xc4) return
  if (opcode >= 0x28 && opcode <= 0x3e) {
    reader.u32()
    reader.u32()
    return
  }
  switch (opcode) {
    case 0x00:
    case 0x01:
    case 0x05:
    case 0x0b:
    case 0x0f:
    case 0x1a:
    case 0x1b:
      return
    // Block types are one byte, or a signed number of at most five.
    case 0x02:
    case 0x03:
    case 0x04:
      while (reader.u8() >= 0x80);
      return
    case 0x0c:
    case 0x0d:
    case OPCODES_WITH_INDEX.call:
    case 0x20:
    case 0x21:
    case 0x22:
    case OPCODES_WITH_INDEX.globalGet:
    case OPCODES_WITH_INDEX.globalSet:
    case OPCODES_WITH_INDEX.memorySize:
    case OPCODES_WITH_INDEX.memoryGrow:
      reader.u32()
      return
    case 0x0e:
      for (let left = reader.u32() + 1; left > 0; left--) reader.u32()
      return
    case OPCODES_WITH_INDEX.callIndirect:
      reader.u32()
      reader.u32()
      return
    case 0x41:
      reader.s32()
      return
    case 0x42:
      reader.skipS64()
      return
    case 0x43:
      reader.skip(4)
      return
    case 0x44:
      reader.skip(8)
      return
    case 0xfc:
      skipBulk(reader, offset)
      return
    case 0xfd:
      skipVector(reader)
      return
    default:
      refuseInstruction(opcode, offset)
  }
}

function skipBulk(reader: ByteReader, offset: number): void {
  const opcode = reader.u32()
  if (opcode <= 7) return
  if (opcode > 17) refuseModule('wasm/malformed', offset, `unknown instruction 0xfc ${opcode}`)
  reader.u32()
  // memory.init, memory.copy, table.init and table.copy have two index immediates.
  if ([8, 10, 12, 14].includes(opcode)) reader.u32()
}

function skipVector(reader: ByteReader): void {
  const opcode = reader.u32()
  if (opcode <= 11 || opcode === 92 || opcode === 93) {
    reader.u32()
    reader.u32()
  } else if (opcode === 12 || opcode === 13) reader.skip(16)
  else if (opcode >= 21 && opcode <= 34) reader.u8()
  else if (opcode >= 84 && opcode <= 91) {
    reader.u32()
    reader.u32()
    reader.u8()
  }
}

import type { ByteReader } from '../binary/reader.ts'
import { refuseModule } from '../errors.ts'
import { OP } from '../instrument/sequences.ts'
import { refuseInstruction } from '../opcodes/refused.ts'

/** Called for each instruction, before its immediates are read. Returns true if it has read them itself. */
export type InstructionVisitor = (opcode: number, offset: number) => boolean

/**
 * Iterates over the instructions of a function body, which starts with its local declarations, without validating them.
 * @throws AskeeError `wasm/*` for instructions that no task may contain
 */
export function walkBody(reader: ByteReader, visit: InstructionVisitor, filter?: OpcodeFilter): void {
  for (let groups = reader.u32(); groups > 0; groups--) {
    reader.u32()
    reader.u8()
  }
  walkInstructions(reader, visit, filter)
}

/** Like {@link walkBody}, for a reader that is already past the local declarations. */
export function walkInstructions(reader: ByteReader, visit: InstructionVisitor, filter?: OpcodeFilter): void {
  while (!reader.atEnd) {
    if (filter !== undefined) skipUnwanted(reader, filter)
    const offset = reader.pos
    const opcode = reader.u8()
    if (!visit(opcode, offset)) skipImmediates(reader, opcode, offset)
  }
}

/** For each opcode that a walk may skip, the number of its LEB128 immediates; otherwise −1. */
export type OpcodeFilter = Int8Array

/** Creates a filter with which a walk visits the `wanted` instructions, and skips most others without a call. */
export function createOpcodeFilter(...wanted: number[]): OpcodeFilter {
  return Int8Array.from({ length: 256 }, (_, opcode) => {
    if (wanted.includes(opcode)) return -1
    if ((opcode >= 0x45 && opcode <= 0xc4) || NO_IMMEDIATE[opcode]) return 0
    if (opcode >= OP.i32Load && opcode <= 0x3e) return 2
    const isVariable = opcode >= OP.localGet && opcode <= OP.globalSet
    const isBlock = opcode >= OP.block && opcode <= OP.if
    return isVariable || isBlock || ONE_INDEX[opcode] || opcode === OP.i32Const || opcode === OP.i64Const
      ? 1
      : -1
  })
}

/** Advances to the next instruction that needs a visit, or to the last one. Admission checks the skipped numbers later. */
function skipUnwanted(reader: ByteReader, filter: OpcodeFilter): void {
  const { bytes, end } = reader
  let start = reader.pos
  for (let next = start; next < end;) {
    start = next
    let immediates = filter[bytes[next++]!]!
    // An access that names its memory has a third immediate.
    if (immediates < 0 || (immediates === 2 && bytes[next] === 0x40)) break
    for (; immediates > 0; immediates--) while (bytes[next++]! >= 0x80);
  }
  reader.pos = start
}

/** Returns a table by opcode in which the entries of `opcodes` are true. */
function opcodeSet(...opcodes: number[]): readonly boolean[] {
  return Array.from({ length: 256 }, (_, opcode) => opcodes.includes(opcode))
}

const NO_IMMEDIATE = opcodeSet(OP.unreachable, OP.nop, OP.else, OP.end, OP.return, OP.drop, OP.select)
const ONE_INDEX = opcodeSet(OP.br, OP.brIf, OP.call, OP.memorySize, OP.memoryGrow)

export function skipImmediates(reader: ByteReader, opcode: number, offset: number): void {
  // The range holds arithmetic, comparisons and conversions.
  if ((opcode >= 0x45 && opcode <= 0xc4) || NO_IMMEDIATE[opcode]) return
  if ((opcode >= OP.localGet && opcode <= OP.globalSet) || ONE_INDEX[opcode]) reader.u32()
  else if (opcode === OP.i32Const) reader.s32()
  else if ((opcode >= OP.i32Load && opcode <= 0x3e) || opcode === OP.callIndirect) {
    reader.u32()
    reader.u32()
  } else if (opcode >= OP.block && opcode <= OP.if) {
    // A block type is one byte, or a signed number of at most five.
    while (reader.u8() >= 0x80);
  } else if (opcode === OP.brTable) for (let left = reader.u32() + 1; left > 0; left--) reader.u32()
  else if (opcode === OP.i64Const) reader.skipS64()
  else if (opcode === OP.f32Const) reader.skip(4)
  else if (opcode === OP.f64Const) reader.skip(8)
  else if (opcode === 0xfc) skipBulk(reader, offset)
  else if (opcode === 0xfd) skipVector(reader)
  else refuseInstruction(opcode, offset)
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
  const isLaneAccess = opcode >= 84 && opcode <= 91
  if (opcode <= 11 || opcode === 92 || opcode === 93 || isLaneAccess) {
    reader.u32()
    reader.u32()
  }
  if (opcode === 12 || opcode === 13) reader.skip(16)
  else if ((opcode >= 21 && opcode <= 34) || isLaneAccess) reader.u8()
}

import { ByteReader } from '../binary/reader.ts'
import { ByteWriter } from '../binary/writer.ts'
import { OP } from '../instrument/sequences.ts'
import { createOpcodeFilter, walkBody } from '../link/instructions.ts'

const SECTION_NAME = 'metadata.code.branch_hint'
const IFS = createOpcodeFilter(OP.if)

/**
 * Encodes the custom section with branch hints. Each `if` whose arm begins with `nop` is marked as unlikely, so that V8
 * moves that arm out of the hot path. Hints change no result, and wasmtime ignores them.
 * @param code function bodies, each with its length
 */
export function encodeBranchHints(code: Uint8Array, firstFunction: number): Uint8Array {
  const hints = new Map<number, Uint8Array>()
  const bodies = new ByteReader(code)
  for (let index = firstFunction; !bodies.atEnd; index++) {
    const length = bodies.u32()
    hints.set(index, hintsOf(code.subarray(bodies.pos, bodies.pos + length)))
    bodies.skip(length)
  }
  return encodeSection(hints)
}

/** Updates a section from {@link encodeBranchHints} for new bodies, which are given by function index. */
export function replaceBranchHints(section: Uint8Array, bodies: ReadonlyMap<number, Uint8Array>): Uint8Array {
  const hints = new Map<number, Uint8Array>()
  const reader = new ByteReader(section)
  reader.skip(reader.u32())
  for (let functions = reader.u32(); functions > 0; functions--) {
    const [index, start] = [reader.u32(), reader.pos]
    for (let numbers = 3 * reader.u32(); numbers > 0; numbers--) reader.u32()
    hints.set(index, section.subarray(start, reader.pos))
  }
  for (const [index, body] of bodies) hints.set(index, hintsOf(body))
  return encodeSection(hints)
}

/** Encodes the vector of one function's hints. */
function hintsOf(body: Uint8Array): Uint8Array {
  const offsets: number[] = []
  const reader = new ByteReader(body)
  walkBody(
    reader,
    (opcode, offset) => {
      if (opcode === OP.if && body[offset + 2] === OP.nop) offsets.push(offset)
      // An access to the frame memory has one more immediate, its index.
      const isVector = opcode === 0xfd && body[offset + 1]! <= 11
      const isAccess = isVector || (opcode >= OP.i32Load && opcode <= 0x3e)
      if (!isAccess || body[offset + (isVector ? 2 : 1)] !== 0x40) return false
      for (let immediates = isVector ? 4 : 3; immediates > 0; immediates--) reader.u32()
      return true
    },
    IFS,
  )
  const out = new ByteWriter(8 + 5 * offsets.length).u32(offsets.length)
  for (const offset of offsets) out.u32(offset).u8(1).u8(0)
  return out.view()
}

function encodeSection(hints: ReadonlyMap<number, Uint8Array>): Uint8Array {
  const hinted = [...hints].filter(([, vector]) => vector[0] !== 0).sort(([a], [b]) => a - b)
  const out = new ByteWriter().name(SECTION_NAME).u32(hinted.length)
  for (const [index, vector] of hinted) out.u32(index).bytes(vector)
  return out.view()
}

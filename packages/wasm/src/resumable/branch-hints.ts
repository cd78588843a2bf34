import { ByteReader } from '../binary/reader.ts'
import { ByteWriter } from '../binary/writer.ts'
import { OP } from '../instrument/sequences.ts'
import { walkBody } from '../link/instructions.ts'

/**
 * Encodes the custom section with branch hints. Each `if` whose arm begins with `nop` is marked as unlikely, so that V8
 * moves that arm out of the hot path. Hints change no result, and wasmtime ignores them.
 * @param code function bodies, each with its length
 */
export function encodeBranchHints(code: Uint8Array, firstFunction: number): Uint8Array {
  const functions = new ByteWriter()
  const bodies = new ByteReader(code)
  let count = 0
  for (let index = firstFunction; !bodies.atEnd; index++) {
    const length = bodies.u32()
    const start = bodies.pos
    bodies.skip(length)
    const offsets: number[] = []
    const reader = new ByteReader(code, start, start + length)
    walkBody(reader, (opcode, offset) => {
      if (opcode === OP.if && code[offset + 2] === OP.nop) offsets.push(offset - start)
      // An access to the frame memory has one more immediate, its index.
      if (opcode < OP.i32Load || opcode > 0x3e || code[offset + 1] !== 0x40) return false
      for (let immediate = 0; immediate < 3; immediate++) reader.u32()
      return true
    })
    if (offsets.length === 0) continue
    count++
    functions.u32(index).u32(offsets.length)
    for (const offset of offsets) functions.u32(offset).u8(1).u8(0)
  }
  const section = new ByteWriter(functions.length + 64).name('metadata.code.branch_hint')
  return section.u32(count).bytes(functions.view()).view()
}

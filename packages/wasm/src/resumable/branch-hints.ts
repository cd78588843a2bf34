import { totalLength } from '../binary/chunked-writer.ts'
import { ByteReader } from '../binary/reader.ts'
import { ByteWriter } from '../binary/writer.ts'
import { OP } from '../instrument/sequences.ts'
import { createOpcodeFilter, walkBody } from '../link/instructions.ts'

const SECTION_NAME = 'metadata.code.branch_hint'
const IFS = createOpcodeFilter(OP.if)

/** The hints of the functions that have some, by ascending function index. */
export interface BranchHints {
  readonly count: number
  /** Each entry has its function's index, its number of hints, and three numbers for each hint. */
  readonly entries: Uint8Array
}

/**
 * Marks each `if` whose arm begins with `nop` as unlikely, so that V8 moves that arm out of the hot path. Hints change no
 * result, and wasmtime ignores them.
 * @param code chunks of function bodies, each with its length
 */
export function findBranchHints(code: readonly Uint8Array[], firstFunction: number): BranchHints {
  // Growing would copy the hints, and unused capacity takes no memory.
  const out = new ByteWriter(Math.ceil(totalLength(code) / 4))
  let [index, count] = [firstFunction, 0]
  for (const chunk of code) {
    for (const bodies = new ByteReader(chunk); !bodies.atEnd;) {
      const length = bodies.u32()
      if (writeEntry(out, index++, chunk.subarray(bodies.pos, bodies.pos + length))) count++
      bodies.skip(length)
    }
  }
  return { count, entries: out.view() }
}

/** Updates hints for new bodies, which are given by function index. */
export function replaceBranchHints(
  { entries }: BranchHints,
  bodies: ReadonlyMap<number, Uint8Array>,
): BranchHints {
  const out = new ByteWriter(2 * entries.length)
  const replaced = [...bodies].sort(([a], [b]) => b - a)
  let count = 0
  const writeReplaced = (last: number): void => {
    while (replaced.length > 0 && replaced.at(-1)![0] <= last)
      if (writeEntry(out, ...replaced.pop()!)) count++
  }
  for (const reader = new ByteReader(entries); !reader.atEnd;) {
    const [start, index] = [reader.pos, reader.u32()]
    for (let numbers = 3 * reader.u32(); numbers > 0; numbers--) reader.u32()
    writeReplaced(index)
    if (bodies.has(index)) continue
    out.range(entries, start, reader.pos)
    count++
  }
  writeReplaced(Infinity)
  return { count, entries: out.view() }
}

/** Returns the content of the custom section. */
export function encodeBranchHints({ count, entries }: BranchHints): Uint8Array[] {
  return [new ByteWriter().name(SECTION_NAME).u32(count).view(), entries]
}

/** Writes a function's hints, and returns whether it has any. */
function writeEntry(out: ByteWriter, index: number, body: Uint8Array): boolean {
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
  if (offsets.length > 0) out.u32(index).u32(offsets.length)
  for (const offset of offsets) out.u32(offset).u8(1).u8(0)
  return offsets.length > 0
}

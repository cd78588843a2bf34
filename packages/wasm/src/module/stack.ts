import { ByteReader } from '../binary/reader.ts'
import { iterateSections, type SectionRange } from '../binary/sections.ts'
import { ByteWriter } from '../binary/writer.ts'
import { readDisjointSegments } from './join-data.ts'
import { PAGE_BYTES, SECTION_ID } from './model.ts'

/**
 * Prologue of a function that uses the shadow stack, with global 0 as the stack pointer: global.get 0, i32.const,
 * i32.sub, local.tee, global.set 0. It matches stripped modules too. Linkers may encode 0 in several bytes.
 */
const PROLOGUE = /\x23\x80*\0\x41[\x80-\xff]*[\0-\x7f]\x6b\x22[\x80-\xff]*[\0-\x7f]\x24\x80*\0/
/** Encoding prefix of a mutable i32 global with a constant initializer. */
const VARIABLE = [0x7f, 1, 0x41]

/** A stack that lies above the program's data and grows down towards it, so that an overflow would overwrite the data. */
interface ExposedStack {
  readonly memory: SectionRange
  readonly globals: SectionRange
  readonly globalCount: number
  /** Byte offset in the module of the global that follows the stack pointer. */
  readonly otherGlobals: number
  /** The initial stack pointer. The module does not record the stack's size. */
  readonly top: number
}

/**
 * Returns the top of a stack whose overflow would overwrite the program's data instead of trapping, as with clang's default layout.
 * @throws AskeeError `wasm/malformed`
 */
export function findExposedStackTop(program: Uint8Array): number | undefined {
  return exposedStackOf(program)?.top
}

/**
 * Adds `pages` pages to the program's initial memory and moves its stack there. The program must not use these pages for
 * anything else.
 * @returns undefined if the stack cannot overwrite data, or cannot be located
 * @throws AskeeError `wasm/malformed`
 */
export function withRelocatedStack(program: Uint8Array, pages: number): Uint8Array | undefined {
  const stack = exposedStackOf(program)
  if (stack === undefined) return undefined
  const { memory, globals, globalCount, otherGlobals } = stack

  const limits = new ByteReader(program, memory.start + 2, memory.end)
  const end = limits.u32() + pages
  const variables = new ByteWriter(globals.end - globals.start + 16).u32(globalCount).bytes(VARIABLE)
  variables.s32(end * PAGE_BYTES).range(program, otherGlobals, globals.end)
  const out = new ByteWriter(program.byteLength + 32).range(program, 0, memory.offset)
  out.section(SECTION_ID.memory, new ByteWriter().u32(1).u8(0).u32(end).view())
  out.range(program, memory.end, globals.offset).section(SECTION_ID.global, variables.view())
  return out.range(program, globals.end, program.byteLength).view().slice()
}

function exposedStackOf(program: Uint8Array): ExposedStack | undefined {
  const sections = [...iterateSections(program)]
  const ids = [SECTION_ID.memory, SECTION_ID.global, SECTION_ID.code, SECTION_ID.data]
  const [memory, globals, code, data] = ids.map((wanted) => sections.find(({ id }) => id === wanted))
  if (!memory || !globals || !code || !data) return undefined

  const reader = new ByteReader(program, globals.start, globals.end)
  const globalCount = reader.u32()
  if (VARIABLE.some((byte) => reader.u8() !== byte)) return undefined
  const top = reader.s32() >>> 0
  const last = readDisjointSegments(program, data).at(-1)
  if (last === undefined || last.to > top) return undefined
  if (!PROLOGUE.test(Buffer.from(program.subarray(code.start, code.end)).toString('latin1'))) return undefined
  return { memory, globals, globalCount, otherGlobals: reader.pos, top }
}

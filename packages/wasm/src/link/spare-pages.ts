import { ByteWriter } from '../binary/writer.ts'
import { EMPTY_BLOCK_TYPE, OP } from '../instrument/sequences.ts'
import { decodeModule } from '../module/decode.ts'
import { extendModule } from '../module/extend.ts'
import { type Module, NO_TYPES } from '../module/model.ts'
import { I32 } from '../opcodes/types.ts'
import { writeRemappedBodies } from './bodies.ts'

/**
 * Hides the last `pages` of the initial memory from a library's memory.size. Its memory.grow hands them out first, so the real
 * memory keeps its size while they last.
 */
export function withSparePages(library: Module, pages: number): Module {
  if (pages === 0) return library
  const memory = { size: library.functions.length, grow: library.functions.length + 1 }
  /** The global that counts the spare pages in use. */
  const taken = library.globals.length
  const pushSpare = (out: ByteWriter) => out.u8(OP.i32Const).s32(pages).op(OP.globalGet, taken).u8(OP.i32Sub)
  const size = pushSpare(new ByteWriter().u8(0).op(OP.memorySize, 0)).u8(OP.i32Sub)

  const more = 0
  const grow = new ByteWriter().u8(0).op(OP.call, memory.size)
  pushSpare(grow.op(OP.localGet, more)).u8(OP.i32GtU).u8(OP.if).u8(EMPTY_BLOCK_TYPE)
  // If the real memory cannot grow by the rest, the function returns −1 and takes no spare page.
  pushSpare(grow.u8(OP.i32Const).s32(-1).op(OP.localGet, more)).u8(OP.i32Sub).op(OP.memoryGrow, 0)
  grow.op(OP.i32Const, 0).u8(OP.i32LtS).op(OP.brIf, 1).u8(OP.drop)
  pushSpare(grow).op(OP.localSet, more).u8(OP.end)
  grow.op(OP.globalGet, taken).op(OP.localGet, more).u8(OP.i32Add).op(OP.globalSet, taken)

  const code = new ByteWriter()
  writeRemappedBodies(code, library, { call: (index) => index, global: (index) => index, memory })
  const int = Uint8Array.of(I32)
  return decodeModule(
    extendModule(library, {
      types: [NO_TYPES, int].map((params) => ({ params, results: int })),
      globals: [I32],
      functions: [size, grow].map((out, i) => ({
        type: library.types.length + i,
        body: out.u8(OP.end).view(),
      })),
      exports: library.exports,
      code: code.view(),
    }),
  )
}

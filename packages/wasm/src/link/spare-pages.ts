/** The memory size of a linked module, which can be changed without linking again. */
import { withSections } from '../binary/sections.ts'
import { ByteWriter } from '../binary/writer.ts'
import { EMPTY_BLOCK_TYPE, OP } from '../instrument/sequences.ts'
import { decodeModule } from '../module/decode.ts'
import { encodeEntries, extendModule, rawEntries, writeExport } from '../module/extend.ts'
import { type Module, NO_TYPES, SECTION_ID } from '../module/model.ts'
import { I32 } from '../opcodes/types.ts'
import { writeRemappedBodies } from './bodies.ts'

/**
 * Hides the last pages of the initial memory from a library's memory.size. Its memory.grow hands them out first, so the real
 * memory keeps its size while they last. The library's last global counts them, and is 0 until {@link withMemorySize} sets it.
 */
export function withSparePages(library: Module): Module {
  const memory = { size: library.functions.length, grow: library.functions.length + 1 }
  const spare = library.globals.length
  const size = new ByteWriter().u8(0).op(OP.memorySize, 0).op(OP.globalGet, spare).u8(OP.i32Sub)

  const more = 0
  const grow = new ByteWriter().u8(0).op(OP.call, memory.size)
  grow.op(OP.localGet, more).op(OP.globalGet, spare).u8(OP.i32GtU).u8(OP.if).u8(EMPTY_BLOCK_TYPE)
  // If the real memory cannot grow by the rest, the function returns −1 and takes no spare page.
  grow.u8(OP.i32Const).s32(-1).op(OP.localGet, more).op(OP.globalGet, spare).u8(OP.i32Sub)
  grow.op(OP.memoryGrow, 0).op(OP.i32Const, 0).u8(OP.i32LtS).op(OP.brIf, 1).u8(OP.drop)
  grow.op(OP.globalGet, spare).op(OP.localSet, more).u8(OP.end)
  grow.op(OP.globalGet, spare).op(OP.localGet, more).u8(OP.i32Sub).op(OP.globalSet, spare)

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

export const nameMemoryGuard = (maxPages: number): string => `memory_guard_${maxPages}`

export function encodeIntegerGlobal(value: number, isMutable: boolean): Uint8Array {
  return new ByteWriter().u8(I32).u8(Number(isMutable)).u8(OP.i32Const).s32(value).u8(OP.end).view()
}

/**
 * Returns the module that `linkLibrary` gives for another memory size.
 * @param linked its result for a plan with `initialPages: 0`
 * @throws Error if it is another module
 */
export function withMemorySize(linked: Uint8Array, initialPages: number, maxPages: number): Uint8Array {
  const module = decodeModule(linked)
  const [min, oldMax] = [module.memory?.min ?? 0, module.memory?.max ?? 0]
  const guard = module.exports.find(({ name }) => name === nameMemoryGuard(oldMax))
  const encodeLastGlobals = (sparePages: number, limit: number): Uint8Array => {
    const out = new ByteWriter().bytes(encodeIntegerGlobal(sparePages, true))
    return (guard === undefined ? out : out.bytes(encodeIntegerGlobal(limit, false))).view()
  }
  const { count, bytes } = rawEntries(module, SECTION_ID.global)
  const last = encodeLastGlobals(0, oldMax)
  const start = bytes.byteLength - last.byteLength
  if (!last.every((byte, at) => bytes[start + at] === byte))
    throw new Error('expected a module that was linked with initialPages: 0')

  const newMin = Math.max(min, initialPages)
  // With a limit below the initial size, admission can then report how much memory is needed.
  const memory = new ByteWriter().u32(1).u8(1).u32(newMin).u32(Math.max(newMin, maxPages))
  const globals = new ByteWriter().u32(count).range(bytes, 0, start)
  const exports = module.exports.map((one) =>
    one === guard ? { ...one, name: nameMemoryGuard(maxPages) } : one,
  )
  return withSections(
    linked,
    new Map([
      [SECTION_ID.memory, memory.view()],
      [SECTION_ID.global, globals.bytes(encodeLastGlobals(newMin - min, maxPages)).view()],
      [SECTION_ID.export, encodeEntries(exports, writeExport)],
    ]),
  )
}

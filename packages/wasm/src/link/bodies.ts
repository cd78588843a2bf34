import { ByteReader } from '../binary/reader.ts'
import { ByteWriter } from '../binary/writer.ts'
import { OP } from '../instrument/sequences.ts'
import type { Module } from '../module/model.ts'
import { createOpcodeFilter, walkBody } from './instructions.ts'

const REMAPPED = createOpcodeFilter(OP.call, OP.globalGet, OP.globalSet, OP.memorySize, OP.memoryGrow)

/** How indices in function bodies are remapped when linking. */
interface IndexMapping {
  readonly call: (index: number) => number
  readonly global: (index: number) => number
  /** Indices of the functions that replace memory.size and memory.grow. Null keeps these instructions. */
  readonly memory: { readonly size: number; readonly grow: number } | null
  /** The lowest value that the code may give to global 0. */
  readonly stackLimit?: number | undefined
}

/** Appends the module's own function bodies to `code`, each with its length, with remapped indices. */
export function writeRemappedBodies(
  code: ByteWriter,
  { bytes, bodies }: Module,
  mapping: IndexMapping,
): void {
  const { call, global, memory, stackLimit } = mapping
  const out = new ByteWriter(4096)
  for (const { start, end } of bodies) {
    const reader = new ByteReader(bytes, start, end)
    let copied = start
    out.clear()
    const replace = (offset: number, opcode: number, index: number): true => {
      out.range(bytes, copied, offset).op(opcode, index)
      copied = reader.pos
      return true
    }
    walkBody(
      reader,
      (opcode, offset) => {
        if (opcode === OP.call) return replace(offset, opcode, call(reader.u32()))
        if (opcode === OP.globalGet || opcode === OP.globalSet) {
          const index = global(reader.u32())
          replace(offset, opcode, index)
          if (opcode === OP.globalSet && index === 0 && stackLimit !== undefined)
            emitStackCheck(out, stackLimit)
          return true
        }
        if (memory === null || (opcode !== OP.memorySize && opcode !== OP.memoryGrow)) return false
        reader.u32()
        return replace(offset, OP.call, opcode === OP.memorySize ? memory.size : memory.grow)
      },
      REMAPPED,
    )
    code.sized(out.range(bytes, copied, end).view())
  }
}

/** Writes code that loads from address −1 if global 0 is below `limit`, and so traps like a stack that lies below the data. */
function emitStackCheck(out: ByteWriter, limit: number): void {
  out.op(OP.i32Const, 0).op(OP.globalGet, 0)
  out.u8(OP.i32Const).s32(limit | 0)
  out.bytes([OP.i32LtU, OP.i32Sub, OP.i32Load, 0, 0, OP.drop])
}

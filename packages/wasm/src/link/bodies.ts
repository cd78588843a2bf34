import { ByteReader } from '../binary/reader.ts'
import { ByteWriter } from '../binary/writer.ts'
import type { Module } from '../module/model.ts'
import { OPCODES_WITH_INDEX, walkBody } from './instructions.ts'

/** How indices in function bodies are remapped when linking. */
export interface IndexMapping {
  readonly call: (index: number) => number
  readonly global: (index: number) => number
  /** Indices of the functions that replace memory.size and memory.grow. Null keeps these instructions. */
  readonly memory: { readonly size: number; readonly grow: number } | null
}

/** Encodes the module's own function bodies, each with its length, with remapped indices. */
export function remapIndicesInBodies(module: Module, renaming: IndexMapping): ByteWriter {
  const code = new ByteWriter(module.bytes.byteLength + 1024)
  const one = new ByteWriter(4096)
  for (const { start, end } of module.bodies) {
    one.clear()
    renameBody(one, new ByteReader(module.bytes, start, end), renaming)
    code.u32(one.length).bytes(one.view())
  }
  return code
}

function renameBody(out: ByteWriter, reader: ByteReader, renaming: IndexMapping): void {
  const { bytes } = reader
  let copied = reader.pos
  const put = (offset: number, opcode: number, index: number): void => {
    out.range(bytes, copied, offset).u8(opcode).u32(index)
    copied = reader.pos
  }
  walkBody(reader, (opcode, offset) => {
    switch (opcode) {
      case OPCODES_WITH_INDEX.call:
        put(offset, opcode, renaming.call(reader.u32()))
        return true
      case OPCODES_WITH_INDEX.globalGet:
      case OPCODES_WITH_INDEX.globalSet:
        put(offset, opcode, renaming.global(reader.u32()))
        return true
      case OPCODES_WITH_INDEX.memorySize:
      case OPCODES_WITH_INDEX.memoryGrow: {
        if (renaming.memory === null) return false
        reader.u32()
        const { size, grow } = renaming.memory
        put(offset, OPCODES_WITH_INDEX.call, opcode === OPCODES_WITH_INDEX.memorySize ? size : grow)
        return true
      }
      default:
        return false
    }
  })
  out.range(bytes, copied, reader.end)
}

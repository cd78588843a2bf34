import { ByteReader } from '../binary/reader.ts'
import { ByteWriter } from '../binary/writer.ts'
import type { FunctionType, Module } from '../module/model.ts'
import { INDEX_OPCODES, walkBody } from './instructions.ts'

/** How indices in function bodies are remapped when linking. */
export interface IndexMapping {
  readonly call: (index: number) => number
  readonly global: (index: number) => number
  /** Functions called instead of memory.size and memory.grow; null leaves them. */
  readonly memory: { readonly size: number; readonly grow: number } | null
  /** For a function during which the program may exit, returns the global that flags the exit; otherwise null. */
  readonly ending: (bodyIndex: number) => number | null
}

/** Encodes the module's own function bodies, each with its length, with remapped indices. */
export function remapBodies(module: Module, renaming: IndexMapping): ByteWriter {
  const code = new ByteWriter(module.bytes.byteLength + 1024)
  const one = new ByteWriter(4096)
  module.bodies.forEach(({ start, end }, index) => {
    const type = module.types[module.functions[module.importedFunctions + index] as number] as FunctionType
    one.clear()
    renameBody(one, new ByteReader(module.bytes, start, end), renaming, leave(renaming.ending(index), type))
    code.u32(one.length).bytes(one.view())
  })
  return code
}

function renameBody(out: ByteWriter, reader: ByteReader, renaming: IndexMapping, leaving: Uint8Array): void {
  const { bytes } = reader
  let copied = reader.pos
  const put = (offset: number, opcode: number, index: number): void => {
    out.range(bytes, copied, offset).u8(opcode).u32(index)
    copied = reader.pos
  }
  walkBody(reader, (opcode, offset) => {
    switch (opcode) {
      case INDEX_OPCODES.call:
        put(offset, opcode, renaming.call(reader.u32()))
        out.bytes(leaving)
        return true
      case INDEX_OPCODES.callIndirect:
        reader.u32()
        reader.u32()
        out.range(bytes, copied, reader.pos).bytes(leaving)
        copied = reader.pos
        return true
      case INDEX_OPCODES.globalGet:
      case INDEX_OPCODES.globalSet:
        put(offset, opcode, renaming.global(reader.u32()))
        return true
      case INDEX_OPCODES.memorySize:
      case INDEX_OPCODES.memoryGrow: {
        if (renaming.memory === null) return false
        reader.u32()
        const { size, grow } = renaming.memory
        put(offset, INDEX_OPCODES.call, opcode === INDEX_OPCODES.memorySize ? size : grow)
        return true
      }
      default:
        return false
    }
  })
  out.range(bytes, copied, reader.end)
}

const ZERO: ReadonlyMap<number, readonly number[]> = new Map([
  [0x7f, [0x41, 0]],
  [0x7e, [0x42, 0]],
  [0x7d, [0x43, 0, 0, 0, 0]],
  [0x7c, [0x44, 0, 0, 0, 0, 0, 0, 0, 0]],
  [0x7b, [0xfd, 12, ...new Array<number>(16).fill(0)]],
])

/** Code inserted after a call: if the program has exited, it returns zeros from the function. */
function leave(ended: number | null, { results }: FunctionType): Uint8Array {
  const out = new ByteWriter(32)
  if (ended === null) return out.view()
  out.u8(INDEX_OPCODES.globalGet).u32(ended).u8(0x04).u8(0x40)
  for (const type of results) out.bytes(ZERO.get(type) ?? [])
  return out.u8(0x0f).u8(0x0b).view()
}

/**
 * Finds the functions that may call the imported function `exit`, directly or transitively. An indirect call may reach
 * any function in the table.
 */
export function functionsThatMayExit(module: Module, exit: number): ReadonlySet<number> {
  const callers = new Map<number, number[]>()
  const indirect: number[] = []
  module.bodies.forEach(({ start, end }, body) => {
    const own = module.importedFunctions + body
    const reader = new ByteReader(module.bytes, start, end)
    walkBody(reader, (opcode) => {
      if (opcode === INDEX_OPCODES.callIndirect && indirect.at(-1) !== own) indirect.push(own)
      if (opcode !== INDEX_OPCODES.call) return false
      const callee = reader.u32()
      const known = callers.get(callee)
      if (known === undefined) callers.set(callee, [own])
      else if (known.at(-1) !== own) known.push(own)
      return true
    })
  })
  const inTable = new Set(module.elements.flatMap(({ items }) => [...items]))
  const found = new Set<number>()
  const open = [exit]
  let tableSeen = false
  for (let next = open.pop(); next !== undefined; next = open.pop()) {
    if (found.has(next)) continue
    found.add(next)
    for (const caller of callers.get(next) ?? []) open.push(caller)
    if (tableSeen || !inTable.has(next)) continue
    tableSeen = true
    for (const caller of indirect) open.push(caller)
  }
  return found
}

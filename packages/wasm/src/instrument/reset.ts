/** Lets a runner reuse an instance for its next task: docs/internals/execution.md, "Reusing the instance". */
import { ByteReader } from '../binary/reader.ts'
import { iterateSections, replaceSection } from '../binary/sections.ts'
import { ByteWriter } from '../binary/writer.ts'
import { RESET_EXPORT } from '../constants.ts'
import { readConstantExpression } from '../module/constant-expression.ts'
import { type Entries, writeExport, writeType } from '../module/extend.ts'
import { KIND, type Module, NO_TYPES, PAGE_BYTES, SECTION_ID, type SizeLimits } from '../module/model.ts'
import type { EncodedModule } from './module.ts'
import { OP } from './sequences.ts'

/** 256 MiB. A runner stores a copy of the initial memory's data, and scans all of that memory for each task. */
const MAX_INITIAL_PAGES = 4096
const FRAME_MEMORY_SIZE = [OP.memorySize, 1]
const FRAME_MEMORY_FILL = [0xfc, 0x0b, 1]

export const isResettableMemory = ({ min }: SizeLimits): boolean => min <= MAX_INITIAL_PAGES

/** Adds the export `RESET_EXPORT` to the instrumented form of a task that never changes its table or drops a segment. */
export function withReset(encoded: EncodedModule, { memory, importedFunctions }: Module): EncodedModule {
  if (memory === null || !isResettableMemory(memory)) return encoded
  let { head } = encoded
  const sectionOf = (id: number) => iterateSections(head).find((section) => section.id === id)!
  const entriesOf = (id: number): Entries => {
    const { start, end } = sectionOf(id)
    const reader = new ByteReader(head, start, end)
    return { count: reader.u32(), bytes: head.subarray(reader.pos, end) }
  }
  /** Returns the position of the new entry. */
  const append = (id: number, write: (out: ByteWriter) => void): number => {
    const { count, bytes } = entriesOf(id)
    const content = new ByteWriter().u32(count + 1).bytes(bytes)
    write(content)
    head = replaceSection(head, sectionOf(id), content.view())
    return count
  }
  const body = encodeReset(entriesOf(SECTION_ID.global), entriesOf(SECTION_ID.memory).count > 1)
  const type = append(SECTION_ID.type, (out) => writeType(out, { params: NO_TYPES, results: NO_TYPES }))
  const index = importedFunctions + append(SECTION_ID.function, (out) => out.u32(type))
  append(SECTION_ID.export, (out) => writeExport(out, { name: RESET_EXPORT, kind: KIND.function, index }))
  const code = [...encoded.code, new ByteWriter().sized(body).view()]
  return { ...encoded, head, code, bodyCount: encoded.bodyCount + 1 }
}

/** It covers the whole global section, because a trap can leave any global of the instrumentation changed too. */
function encodeReset(globals: Entries, hasFrameMemory: boolean): Uint8Array {
  const out = new ByteWriter().u8(0)
  const reader = new ByteReader(globals.bytes)
  for (let index = 0; index < globals.count; index++) {
    const [type, isMutable] = [reader.u8(), reader.u8() === 1]
    const { start, end } = readConstantExpression(reader, type, [])
    if (isMutable) out.range(globals.bytes, start, end - 1).op(OP.globalSet, index)
  }
  if (hasFrameMemory) {
    out.op(OP.i32Const, 0).op(OP.i32Const, 0).bytes(FRAME_MEMORY_SIZE)
    out.op(OP.i32Const, Math.log2(PAGE_BYTES)).u8(OP.i32Shl).bytes(FRAME_MEMORY_FILL)
  }
  return out.u8(OP.end).view()
}

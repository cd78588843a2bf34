import { ByteReader } from '../binary/reader.ts'
import { iterateSections } from '../binary/sections.ts'
import { ByteWriter } from '../binary/writer.ts'
import { DEEP_STACK_EXPORT } from '../constants.ts'
import { EXTERNAL_KIND_MEMORY, SECTION_ID } from './model.ts'

const PAGE_BYTES = 65_536

/**
 * Sets the maximum memory to `bytes`, or to the initial size if that is larger. Most compilers declare no maximum; a
 * module that does is returned unchanged.
 *
 * @throws AskeeError `wasm/malformed`
 */
export function withMemoryMaximum(module: Uint8Array, bytes: number): Uint8Array {
  for (const { id, offset, start, end } of iterateSections(module)) {
    if (id !== SECTION_ID.memory) continue
    const reader = new ByteReader(module, start, end)
    // Handle only a single memory without a maximum; admission deals with the other cases.
    if (reader.u32() !== 1 || reader.u8() !== 0) return module
    const min = reader.u32()
    const max = Math.max(min, Math.floor(bytes / PAGE_BYTES))
    const memory = new ByteWriter(16).u32(1).u8(1).u32(min).u32(max).view()
    const out = new ByteWriter(module.byteLength + 16).range(module, 0, offset)
    return out.section(SECTION_ID.memory, memory).range(module, end, module.byteLength).view().slice()
  }
  return module
}

/**
 * Adds the export `DEEP_STACK_EXPORT` to a task, which gives it the larger stack budget.
 *
 * @throws AskeeError `wasm/malformed`
 */
export function withDeepStack(task: Uint8Array): Uint8Array {
  for (const { id, offset, start, end } of iterateSections(task)) {
    if (id !== SECTION_ID.export) continue
    const reader = new ByteReader(task, start, end)
    const exports = new ByteWriter(end - start + 32).u32(reader.u32() + 1).range(task, reader.pos, end)
    // Any kind of export will do, and every task has a memory.
    exports.name(DEEP_STACK_EXPORT).u8(EXTERNAL_KIND_MEMORY).u32(0)
    const out = new ByteWriter(task.byteLength + 32).range(task, 0, offset)
    return out.section(SECTION_ID.export, exports.view()).range(task, end, task.byteLength).view().slice()
  }
  return task
}

/**
 * Removes custom sections, such as names and debug information.
 *
 * @throws AskeeError `wasm/malformed`
 */
export function withoutCustomSections(module: Uint8Array): Uint8Array {
  const out = new ByteWriter(module.byteLength).range(module, 0, 8)
  for (const { id, offset, end } of iterateSections(module)) {
    if (id !== SECTION_ID.custom) out.range(module, offset, end)
  }
  return out.view().slice()
}

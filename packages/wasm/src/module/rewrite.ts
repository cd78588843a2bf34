import { joinParts } from '../binary/chunked-writer.ts'
import { ByteReader } from '../binary/reader.ts'
import { iterateSections, replaceSection } from '../binary/sections.ts'
import { ByteWriter } from '../binary/writer.ts'
import { DEEP_STACK_EXPORT } from '../constants.ts'
import { KIND, PAGE_BYTES, SECTION_ID } from './model.ts'

/**
 * Sets the maximum memory to `bytes`, or to the initial size if that is larger. Most compilers declare no maximum; a
 * module that does is returned unchanged.
 * @throws AskeeError `wasm/malformed`
 */
export function withMemoryMaximum(module: Uint8Array, bytes: number): Uint8Array {
  const section = iterateSections(module).find(({ id }) => id === SECTION_ID.memory)
  if (section === undefined) return module
  const reader = new ByteReader(module, section.start, section.end)
  // Handle only a single memory without a maximum; admission deals with the other cases.
  if (reader.u32() !== 1 || reader.u8() !== 0) return module
  const min = reader.u32()
  const max = Math.max(min, Math.floor(bytes / PAGE_BYTES))
  return replaceSection(module, section, new ByteWriter(16).u32(1).u8(1).u32(min).u32(max).view())
}

/** Adds the export `DEEP_STACK_EXPORT` to a task, for the larger stack budget. @throws AskeeError `wasm/malformed` */
export function withDeepStack(task: Uint8Array): Uint8Array {
  const section = iterateSections(task).find(({ id }) => id === SECTION_ID.export)
  if (section === undefined) return task
  const reader = new ByteReader(task, section.start, section.end)
  const exports = new ByteWriter().u32(reader.u32() + 1).range(task, reader.pos, reader.end)
  // Any kind of export will do, and every task has a memory.
  return replaceSection(task, section, exports.name(DEEP_STACK_EXPORT).u8(KIND.memory).u32(0).view())
}

/** Removes custom sections, such as names and debug information. @throws AskeeError `wasm/malformed` */
export function withoutCustomSections(module: Uint8Array): Uint8Array {
  if (iterateSections(module).every(({ id }) => id !== SECTION_ID.custom)) return module
  const kept = iterateSections(module).filter(({ id }) => id !== SECTION_ID.custom)
  return joinParts([module.subarray(0, 8), ...kept.map(({ offset, end }) => module.subarray(offset, end))])
}

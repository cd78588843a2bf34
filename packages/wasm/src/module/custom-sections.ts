import { ByteReader } from '../binary/reader.ts'
import { iterateSections } from '../binary/sections.ts'
import { ByteWriter } from '../binary/writer.ts'
import { SECTION_ID } from './model.ts'

/** Appends a custom section with one length-prefixed record. A linker concatenates the records of its object files. */
export function withCustomSectionRecord(module: Uint8Array, name: string, record: Uint8Array): Uint8Array {
  const content = new ByteWriter().name(name).u32(record.byteLength).bytes(record)
  return new ByteWriter().bytes(module).section(SECTION_ID.custom, content.view()).view()
}

/**
 * Returns the records that {@link withCustomSectionRecord} added under `name`, and the module without them.
 * @throws AskeeError `wasm/malformed`
 */
export function extractCustomSectionRecords(
  module: Uint8Array,
  name: string,
): { records: Uint8Array[]; module: Uint8Array } {
  const prefix = new ByteWriter().name(name).view()
  const records: Uint8Array[] = []
  const rest = new ByteWriter().range(module, 0, 8)
  for (const { id, offset, start, end } of iterateSections(module)) {
    if (id !== SECTION_ID.custom || !prefix.every((byte, index) => module[start + index] === byte)) {
      rest.range(module, offset, end)
      continue
    }
    for (const reader = new ByteReader(module, start + prefix.length, end); !reader.atEnd;) {
      const length = reader.u32()
      records.push(module.subarray(reader.pos, reader.pos + length))
      reader.skip(length)
    }
  }
  return { records, module: rest.view() }
}

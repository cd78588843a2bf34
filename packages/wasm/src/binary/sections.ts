import { ByteReader } from './reader.ts'
import { ByteWriter } from './writer.ts'

export interface SectionRange {
  readonly id: number
  /** Offset of the section's id byte. The section's content lies between `start` and `end`. */
  readonly offset: number
  readonly start: number
  readonly end: number
}

/** Iterates over a module's sections. @throws AskeeError `wasm/malformed` if their lengths do not add up to the module's */
export function* iterateSections(bytes: Uint8Array): Generator<SectionRange> {
  const reader = new ByteReader(bytes, 8)
  while (!reader.atEnd) {
    const offset = reader.pos
    const id = reader.u8()
    const length = reader.u32()
    const start = reader.pos
    reader.skip(length)
    yield { id, offset, start, end: reader.pos }
  }
}

/** Copies a module with new content in one section. */
export function replaceSection(bytes: Uint8Array, section: SectionRange, content: ByteWriter): Uint8Array {
  const out = new ByteWriter(bytes.byteLength + content.length).range(bytes, 0, section.offset)
  return out.section(section.id, content.view()).range(bytes, section.end, bytes.byteLength).view().slice()
}

/** The required order of section ids. The tag (13) and data count (12) sections were added to the format later. */
export const SECTION_ORDER = [1, 2, 3, 4, 5, 13, 6, 7, 8, 9, 12, 10, 11]

/** Copies a module with some sections replaced, added, or removed (null). Custom sections are left out. */
export function withSections(
  bytes: Uint8Array,
  contents: ReadonlyMap<number, Uint8Array | null>,
): Uint8Array {
  const kept = [...iterateSections(bytes)].filter(({ id }) => id !== 0 && !contents.has(id))
  const sections = [
    ...kept.map(({ id, start, end }) => ({ id, content: bytes.subarray(start, end) })),
    ...[...contents].flatMap(([id, content]) => (content === null ? [] : [{ id, content }])),
  ].sort((a, b) => SECTION_ORDER.indexOf(a.id) - SECTION_ORDER.indexOf(b.id))
  const out = new ByteWriter(sections.reduce((sum, { content }) => sum + content.byteLength + 6, 16))
  out.range(bytes, 0, 8)
  for (const { id, content } of sections) out.section(id, content)
  return out.view()
}

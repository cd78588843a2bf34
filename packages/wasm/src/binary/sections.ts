import { joinParts, totalLength } from './chunked-writer.ts'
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

/** A section's content. A large one is given in parts, which saves a copy. */
export type SectionContent = Uint8Array | readonly Uint8Array[]

/** Returns the parts of a whole section: its id, its length and its content. */
export function encodeSection(id: number, content: SectionContent): Uint8Array[] {
  const parts = content instanceof Uint8Array ? [content] : content
  return [new ByteWriter(8).u8(id).u32(totalLength(parts)).view(), ...parts]
}

/** Copies a module with new content in one section. */
export function replaceSection(
  bytes: Uint8Array,
  section: SectionRange,
  content: SectionContent,
): Uint8Array {
  const [before, after] = [bytes.subarray(0, section.offset), bytes.subarray(section.end)]
  return joinParts([before, ...encodeSection(section.id, content), after])
}

/** The required order of section ids. The tag (13) and data count (12) sections were added to the format later. */
export const SECTION_ORDER = [1, 2, 3, 4, 5, 13, 6, 7, 8, 9, 12, 10, 11]

/**
 * Copies a module with some sections replaced, added, or removed (null). Its custom sections are left out.
 * @param customSections encoded sections that end the copy
 */
export function withSections(
  bytes: Uint8Array,
  contents: ReadonlyMap<number, SectionContent | null>,
  customSections: readonly Uint8Array[] = [],
): Uint8Array {
  const kept = [...iterateSections(bytes)].filter(({ id }) => id !== 0 && !contents.has(id))
  const sections = [
    ...kept.map(({ id, start, end }) => ({ id, content: bytes.subarray(start, end) })),
    ...[...contents].flatMap(([id, content]) => (content === null ? [] : [{ id, content }])),
  ].sort((a, b) => SECTION_ORDER.indexOf(a.id) - SECTION_ORDER.indexOf(b.id))
  const parts = sections.flatMap(({ id, content }) => encodeSection(id, content))
  return joinParts([bytes.subarray(0, 8), ...parts, ...customSections])
}

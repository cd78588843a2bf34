import { ByteReader } from './reader.ts'

export interface SectionRange {
  readonly id: number
  /** Offset of the section's id. `start` and `end` delimit its content. */
  readonly offset: number
  readonly start: number
  readonly end: number
}

/**
 * Iterates over the sections of a module without parsing their content.
 *
 * @throws AskeeError `wasm/malformed` if their lengths do not add up to the module's
 */
export function* sectionsOf(bytes: Uint8Array): Generator<SectionRange> {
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

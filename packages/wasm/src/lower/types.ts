import type { ByteReader } from '../binary/reader.ts'
import { refuseType } from '../opcodes/refused.ts'
import { I64, isValueType } from '../opcodes/types.ts'

/**
 * Encodings of the heap types `exn`, `noexn`, `extern` and `noextern`. A task's external references are always null.
 */
const HEAP_TYPES: ReadonlySet<number> = new Set([0x69, 0x74, 0x6f, 0x72])
/** Prefix bytes of the reference types `(ref null T)` and `(ref T)`. */
const LONG_FORMS: ReadonlySet<number> = new Set([0x63, 0x64])

/** Reads a value type and returns the type that replaces it. A reference becomes an i64, in which 0 is null. */
export function readLoweredType(reader: ByteReader): number {
  const offset = reader.pos
  const byte = reader.u8()
  if (isValueType(byte)) return byte
  return HEAP_TYPES.has(LONG_FORMS.has(byte) ? reader.u8() : byte) ? I64 : refuseType(byte, offset)
}

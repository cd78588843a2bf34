import type { ByteReader } from '../binary/reader.ts'
import { refuseModule } from '../errors.ts'
import { EMPTY_BLOCK_TYPE, OP } from '../instrument/sequences.ts'
import { ADMISSION_LIMITS } from '../limits.ts'
import { refuseType } from '../opcodes/refused.ts'
import { I64, isValueType } from '../opcodes/types.ts'

/** Instructions of the exception handling and reference types proposals. The first six are the legacy encoding. */
export const EXTENSION_OP = {
  try: 0x06,
  catch: 0x07,
  throw: 0x08,
  rethrow: 0x09,
  delegate: 0x18,
  catchAll: 0x19,
  throwRef: 0x0a,
  tryTable: 0x1f,
  typedSelect: 0x1c,
  refNull: 0xd0,
  refIsNull: 0xd1,
} as const

/** A clause of `try_table`. */
export interface CatchClause {
  /** Null for `catch_all`. */
  readonly tag: number | null
  /** Whether the label also receives a reference to the exception. */
  readonly withReference: boolean
  readonly label: number
}

/** Encodings of the heap types `exn`, `noexn`, `extern` and `noextern`. A task's external references are always null. */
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

export function readLocalGroups(reader: ByteReader): { count: number; type: number }[] {
  const length = reader.count(ADMISSION_LIMITS.locals, 'groups of locals')
  return Array.from({ length }, () => ({ count: reader.u32(), type: readLoweredType(reader) }))
}

/** Reads a block type and returns its encoding as a signed number: either a type index, or a value type's byte minus 128. */
export function readBlockType(reader: ByteReader): number {
  const byte = reader.bytes[reader.pos] as number
  if (byte < 0x40 || byte >= 0x80) return reader.blockTypeIndex()
  return (byte === EMPTY_BLOCK_TYPE ? reader.u8() : readLoweredType(reader)) - 0x80
}

export function readCatchClauses(reader: ByteReader): CatchClause[] {
  return Array.from({ length: reader.count(ADMISSION_LIMITS.branchTargets, 'catch clauses') }, () => {
    const kind = reader.u8()
    if (kind > 3) refuseModule('wasm/malformed', reader.pos - 1, 'unknown catch clause')
    return { tag: kind < 2 ? reader.u32() : null, withReference: (kind & 1) === 1, label: reader.u32() }
  })
}

/** Skips the immediates of an exception or reference instruction. Returns false for any other instruction. */
export function skipExtensionImmediates(reader: ByteReader, opcode: number): boolean {
  switch (opcode) {
    case OP.block:
    case OP.loop:
    case OP.if:
    case EXTENSION_OP.try:
    case EXTENSION_OP.tryTable:
      readBlockType(reader)
      if (opcode === EXTENSION_OP.tryTable) readCatchClauses(reader)
      return true
    case EXTENSION_OP.catch:
    case EXTENSION_OP.throw:
    case EXTENSION_OP.rethrow:
    case EXTENSION_OP.delegate:
      reader.u32()
      return true
    case EXTENSION_OP.typedSelect:
      if (reader.u32() !== 1) refuseModule('wasm/invalid', reader.pos - 1, 'select of several values')
      readLoweredType(reader)
      return true
    case EXTENSION_OP.refNull:
      readLoweredType(reader)
      return true
    default:
      return (
        opcode === EXTENSION_OP.catchAll ||
        opcode === EXTENSION_OP.throwRef ||
        opcode === EXTENSION_OP.refIsNull
      )
  }
}

import type { ByteReader } from '../binary/reader.ts'
import { refuseModule } from '../errors.ts'
import { EMPTY_BLOCK_TYPE, OP } from '../instrument/sequences.ts'
import { ADMISSION_LIMITS } from '../limits.ts'
import { readLoweredType } from './types.ts'

/** Instructions of the exception handling and reference types proposals. The first six are the legacy encoding. */
export const EXCEPTION_AND_REF_OPCODES = {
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
    case EXCEPTION_AND_REF_OPCODES.try:
      readBlockType(reader)
      return true
    case EXCEPTION_AND_REF_OPCODES.tryTable:
      readBlockType(reader)
      readCatchClauses(reader)
      return true
    case EXCEPTION_AND_REF_OPCODES.catch:
    case EXCEPTION_AND_REF_OPCODES.throw:
    case EXCEPTION_AND_REF_OPCODES.rethrow:
    case EXCEPTION_AND_REF_OPCODES.delegate:
      reader.u32()
      return true
    case EXCEPTION_AND_REF_OPCODES.typedSelect:
      if (reader.u32() !== 1) refuseModule('wasm/invalid', reader.pos - 1, 'select of several values')
      readLoweredType(reader)
      return true
    case EXCEPTION_AND_REF_OPCODES.refNull:
      readLoweredType(reader)
      return true
    default:
      return (
        opcode === EXCEPTION_AND_REF_OPCODES.catchAll ||
        opcode === EXCEPTION_AND_REF_OPCODES.throwRef ||
        opcode === EXCEPTION_AND_REF_OPCODES.refIsNull
      )
  }
}

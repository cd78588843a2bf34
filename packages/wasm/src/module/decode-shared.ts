import type { ByteReader } from '../binary/reader.ts'
import { refuseModule } from '../errors.ts'
import { ADMISSION_LIMITS } from '../limits.ts'
import { refuseType } from '../opcodes/refused.ts'
import { isValueType } from '../opcodes/types.ts'
import type { SizeLimits } from './model.ts'

export type DefinitionOrigin = 'imported' | 'defined'

export function readValueType(reader: ByteReader): number {
  const offset = reader.pos
  const byte = reader.u8()
  return isValueType(byte) ? byte : refuseType(byte, offset)
}

/** Reads the element type of a table or segment, and rejects anything but `funcref`. */
export function readFunctionReferenceType(reader: ByteReader): void {
  const offset = reader.pos
  const byte = reader.u8()
  if (byte === 0x70) return
  refuseType(byte, offset)
}

export function readTable(reader: ByteReader, origin: DefinitionOrigin): SizeLimits {
  const offset = reader.pos
  if (reader.bytes[offset] === 0x40) refuseModule('wasm/gc', offset, 'table with an initial value')
  readFunctionReferenceType(reader)
  return readLimits(reader, 'table', origin)
}

export function readLimits(
  reader: ByteReader,
  what: 'memory' | 'table',
  origin: DefinitionOrigin,
): SizeLimits {
  const offset = reader.pos
  const flags = reader.u8()
  if (flags === 2 || flags === 3) refuseModule('wasm/threads', offset, `shared ${what}`)
  if (flags >= 4 && flags <= 7) refuseModule('wasm/memory64', offset, `64-bit ${what}`)
  if (flags > 1) refuseModule('wasm/malformed', offset, `unknown limits of a ${what}`)
  const min = reader.u32()
  const max = flags === 1 ? reader.u32() : null
  if (
    what === 'memory' &&
    (min > ADMISSION_LIMITS.memoryPages || (max ?? 0) > ADMISSION_LIMITS.memoryPages)
  ) {
    refuseModule('wasm/invalid', offset, 'memory of more than 4 GiB')
  }
  if (max !== null && min > max)
    refuseModule('wasm/invalid', offset, `${what} with a minimum above its maximum`)
  if (what === 'table' && min > ADMISSION_LIMITS.tableElements) {
    refuseModule(
      'wasm/too-large',
      offset,
      `table of ${min} elements, at most ${ADMISSION_LIMITS.tableElements} allowed,`,
    )
  }
  return { min, max, imported: origin === 'imported', offset }
}

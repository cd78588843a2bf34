import { ByteReader } from '../binary/reader.ts'
import { iterateSections } from '../binary/sections.ts'
import { isAdmissionError } from '../errors.ts'
import { ADMISSION_LIMITS as LIMITS } from '../limits.ts'
import { KIND, MODULE_HEADER, SECTION_ID } from './model.ts'

/** A best-effort summary of a module's format and imports. It is not validated, and includes what admission rejects. */
export interface ModuleSurvey {
  readonly form: 'module' | 'component' | 'other'
  readonly imports: readonly { readonly module: string; readonly name: string }[]
  readonly exports: readonly string[]
  readonly sharedMemory: boolean
}

/** The `layer` field in the header of a WebAssembly component. Core modules have 0. */
const COMPONENT_LAYER = 1
const SHARED = 2

export function surveyModule(bytes: Uint8Array): ModuleSurvey {
  const imports: { module: string; name: string }[] = []
  const exports: string[] = []
  let sharedMemory = false
  const isWasm = MODULE_HEADER.slice(0, 4).every((byte, index) => bytes[index] === byte)
  const isComponent = isWasm && bytes[6] === COMPONENT_LAYER && bytes[7] === 0
  if (!isWasm || isComponent)
    return { form: isComponent ? 'component' : 'other', imports, exports, sharedMemory }
  /** Reads the limits of a memory or table, and returns whether it is shared. */
  const limits = (reader: ByteReader): boolean => {
    const flags = reader.u8()
    reader.u32()
    if ((flags & 1) !== 0) reader.u32()
    return (flags & SHARED) !== 0
  }
  const read: Readonly<Record<number, (reader: ByteReader) => void>> = {
    [SECTION_ID.import]: (reader) => {
      for (let left = reader.count(LIMITS.imports, 'imports'); left > 0; left--) {
        imports.push({ module: reader.name(LIMITS.nameBytes), name: reader.name(LIMITS.nameBytes) })
        const kind = reader.u8()
        if (kind === KIND.function) reader.u32()
        else if (kind === KIND.table) {
          reader.u8()
          limits(reader)
        } else if (kind === KIND.memory) sharedMemory = limits(reader) || sharedMemory
        else reader.skip(2)
      }
    },
    [SECTION_ID.memory]: (reader) => {
      for (let left = reader.u32(); left > 0; left--) sharedMemory = limits(reader) || sharedMemory
    },
    [SECTION_ID.export]: (reader) => {
      for (let left = reader.count(LIMITS.exports, 'exports'); left > 0; left--) {
        exports.push(reader.name(LIMITS.nameBytes))
        reader.u8()
        reader.u32()
      }
    },
  }
  try {
    for (const { id, start, end } of iterateSections(bytes)) read[id]?.(new ByteReader(bytes, start, end))
  } catch (error) {
    // The module is malformed: return what has been read so far.
    if (!isAdmissionError(error)) throw error
  }
  return { form: 'module', imports, exports, sharedMemory }
}

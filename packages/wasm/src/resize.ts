/** Reuses the instrumented code of a module for another memory size, which takes a fraction of the time of a pass. */
import { type Digest, digestOf, utf8 } from '@askee/core'
import { joinParts, totalLength } from './binary/chunked-writer.ts'
import { ByteReader } from './binary/reader.ts'
import { iterateSections, withSections } from './binary/sections.ts'
import { ByteWriter } from './binary/writer.ts'
import { LARGE_MODULE_BYTES, RESET_EXPORT } from './constants.ts'
import { encodeAddedFunction } from './instrument/added-functions.ts'
import { maxInstrumentedBytes } from './instrument/meter.ts'
import { type EncodedModule, partsOf, writeInstrumentedModule } from './instrument/module.ts'
import { planInstrumentation } from './instrument/plan.ts'
import { isResettableMemory, withReset } from './instrument/reset.ts'
import { ADMISSION_LIMITS as LIMITS } from './limits.ts'
import { nameMemoryGuard } from './link/spare-pages.ts'
import { admitModule, withinMemory } from './module/admission.ts'
import { decodeModule } from './module/decode.ts'
import { SECTION_ID } from './module/model.ts'
import { surveyModule } from './module/survey.ts'
import { encodeOptimizedHead, replaceBodies } from './optimize/module.ts'
import type { InstrumentationResult } from './pass.ts'
import type { BranchHints } from './resumable/branch-hints.ts'
import { planConversion } from './resumable/module.ts'
import { decodeConversionRecord } from './resumable/record.ts'

/** The sections that the key does not hash. It lists those of their properties that affect the metered code. */
const UNHASHED_SECTIONS: readonly number[] = [
  SECTION_ID.custom,
  SECTION_ID.memory,
  SECTION_ID.global,
  SECTION_ID.export,
  SECTION_ID.data,
]

const UNDECODED_SECTIONS = (
  ['function', 'export', 'start', 'element', 'dataCount', 'code', 'data'] as const
).map((name) => SECTION_ID[name])

const MAX_DECLARATION_BYTES = 1024 * 1024

/**
 * Whether a module has little besides code and data. Only then may the functions below take untrusted bytes outside the pass's
 * thread, which limits time and memory.
 *
 * @throws AskeeError `wasm/malformed`
 */
export function isQuickToDecode(bytes: Uint8Array): boolean {
  let total = 0
  for (const { id, offset, start, end } of iterateSections(bytes)) {
    total += (id === SECTION_ID.code || id === SECTION_ID.data ? start : end) - offset
    if (total > MAX_DECLARATION_BYTES) return false
  }
  return true
}

/**
 * Returns a digest of everything that determines whether a task's function bodies are valid, and how they are metered. It
 * covers neither the memory's size nor the initial values of globals and memory.
 *
 * @throws AskeeError `wasm/*`
 */
export function meteringKeyOf(bytes: Uint8Array): Digest {
  // Decoding a runtime's functions and segments would raise a volunteer's peak memory.
  const { memory, globals } = decodeModule(
    withSections(bytes, new Map(UNDECODED_SECTIONS.map((id) => [id, null]))),
  )
  const guard = nameMemoryGuard(memory?.max ?? 0)
  const key = {
    sections: [...iterateSections(bytes)]
      .filter(({ id }) => !UNHASHED_SECTIONS.includes(id))
      .map(({ id, start, end }) => [id, digestOf(bytes.subarray(start, end))]),
    globals: globals.map(({ type, mutable }) => [type, mutable]),
    exports: readExports(bytes).filter(([name]) => name !== guard),
    isLarge: bytes.byteLength >= LARGE_MODULE_BYTES,
    isResettable: memory && isResettableMemory(memory),
  }
  return digestOf(utf8(JSON.stringify(key)))
}

/**
 * Returns what `instrument(bytes, { maxMemoryBytes })` gives, without reading the function bodies again.
 *
 * @param metered what this machine's own `instrument` gave, without checkpoints, for a task with the same {@link meteringKeyOf}
 * @param scratch the buffer around `metered`, if that may be overwritten to save memory
 * @throws AskeeError `wasm/*`
 */
export function reuseMeteredCode(
  metered: Uint8Array,
  bytes: Uint8Array,
  maxMemoryBytes: number,
  scratch?: Uint8Array,
): InstrumentationResult {
  const module = withinMemory(decodeModule(bytes), maxMemoryBytes)
  const admission = admitModule(module, 'askee')
  const plan = planInstrumentation(module, admission, false)
  // The wrapper of memory.grow contains the maximum size.
  const added = new ByteWriter()
  for (const one of plan.functions) added.sized(encodeAddedFunction(one, plan, module))
  const code = [readFirstBodies(metered, module.bodies.length), added.view()]
  const encoded = { ...writeInstrumentedModule(module, plan, code, null), hints: readBranchHints(metered) }
  return {
    bytes: joinParts(partsOf(hasReset(metered) ? withReset(encoded, module) : encoded), scratch),
    admission,
  }
}

/**
 * Like {@link reuseMeteredCode}, for a module with checkpoints.
 *
 * @param converted what this machine's own `instrument` gave with `keepsRecord`
 * @returns undefined if the result exceeds the size limit, in which case a new pass must decide
 * @throws AskeeError `wasm/*`
 */
export function reuseConvertedCode(
  converted: { readonly bytes: Uint8Array; readonly record: Uint8Array },
  bytes: Uint8Array,
  maxMemoryBytes: number,
  scratch?: Uint8Array,
): InstrumentationResult | undefined {
  const module = withinMemory(decodeModule(bytes), maxMemoryBytes)
  const admission = admitModule(module, 'askee')
  const { plan, additionsFor } = planConversion(module, admission)
  const { counts, bodies } = decodeConversionRecord(converted.record)
  const declared = writeInstrumentedModule(module, plan, [], additionsFor(counts))
  const code = [readFirstBodies(converted.bytes, declared.bodyCount)]
  const grow = encodeAddedFunction(plan.functions[plan.growWrapper! - plan.firstFunction]!, plan, module)
  const stored = { ...declared, code, hints: readBranchHints(converted.bytes) }
  const resize = (others: Iterable<[number, Uint8Array]>): EncodedModule =>
    replaceBodies(stored, module.importedFunctions, new Map(others).set(plan.growWrapper!, grow))
  const reference = resize(bodies)
  const encoded = { ...resize([]), head: encodeOptimizedHead(reference) }
  const limit = maxInstrumentedBytes(module, plan)
  if ([reference, encoded].some((one) => totalLength(partsOf(one)) > limit)) return undefined
  const parts = partsOf(hasReset(converted.bytes) ? withReset(encoded, module) : encoded)
  return { bytes: joinParts(parts, scratch), admission }
}

function hasReset(instrumented: Uint8Array): boolean {
  return surveyModule(instrumented).exports.includes(RESET_EXPORT)
}

/** Returns a reader of the last such section, which is empty if there is none. */
function openSection(bytes: Uint8Array, wanted: number): ByteReader {
  const section = [...iterateSections(bytes)].findLast(({ id }) => id === wanted)
  return new ByteReader(bytes, section?.start ?? 0, section?.end ?? 0)
}

function readExports(bytes: Uint8Array): [name: string, kind: number, index: number][] {
  const reader = openSection(bytes, SECTION_ID.export)
  const length = reader.atEnd ? 0 : reader.count(LIMITS.exports, 'exports')
  return Array.from({ length }, () => [reader.name(LIMITS.nameBytes), reader.u8(), reader.u32()])
}

/** Returns the branch hints, which are the last custom section of an instrumented module. */
function readBranchHints(bytes: Uint8Array): BranchHints | null {
  const reader = openSection(bytes, SECTION_ID.custom)
  if (reader.atEnd) return null
  const nameLength = reader.u32()
  reader.skip(nameLength)
  return { count: reader.u32(), entries: bytes.subarray(reader.pos, reader.end) }
}

/** Returns the first `count` function bodies, each with its length. */
function readFirstBodies(bytes: Uint8Array, count: number): Uint8Array {
  const reader = openSection(bytes, SECTION_ID.code)
  reader.u32()
  const start = reader.pos
  for (let left = count; left > 0; left--) reader.skip(reader.u32())
  return bytes.subarray(start, reader.pos)
}

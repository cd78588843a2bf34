/** Lets the default Python runtime recurse as deeply as native Python: "Deep recursion in Python" in docs/internals/execution.md. */
import { ByteReader } from '../binary/reader.ts'
import { iterateSections, type SectionContent, withSections } from '../binary/sections.ts'
import { ByteWriter } from '../binary/writer.ts'
import { DEEP_STACK_BUDGET } from '../constants.ts'
import { refuseModule } from '../errors.ts'
import { OP } from '../instrument/sequences.ts'
import { readLocalGroups } from '../lower/instructions.ts'
import { lowerSections } from '../lower/sections.ts'
import {
  encodeAppendedEntries,
  encodeCodeSection,
  writeGlobal,
  writeType,
  zeroGlobal,
} from '../module/extend.ts'
import { type Module, SECTION_ID } from '../module/model.ts'
import { iterateFunctionNames } from '../module/names.ts'
import { planTrampoline, type TrampolineEdits } from '../resumable/trampoline.ts'
import { STACK_POINTER } from '../resumable/trampoline-runtime.ts'
import { ENTRIES, PARSER, RECURSIVE_GROUPS, TERMINAL } from './recursive-functions.ts'

const KIB = 1024
const MIB = 1024 * KIB
/** The runtime's shadow stack ends at address 0, and the snapshot's wrapper uses that end. */
const [STACK_BASE, STACK_TOP] = [MIB, 16 * MIB]
/** CPython raises `RecursionError` in the 8 KiB below this address. */
const SOFT_LIMIT = STACK_BASE + 16 * KIB
/** The part of the stack budget that the original functions may use. */
const SHALLOW_BYTES = 2 * MIB
/** The part of the stack budget that is left for the innermost calls. */
const RESERVE_BYTES = 256 * KIB
const CYCLE_BYTES = 3 * KIB
/** The number of trampolines that fit into the rest of the stack budget. They share the rest of the shadow stack. */
const MAX_TRAMPOLINES = (DEEP_STACK_BUDGET - SHALLOW_BYTES - RESERVE_BYTES) / CYCLE_BYTES
const DEEP_ENTRY_BYTES = ((STACK_TOP - SHALLOW_BYTES - SOFT_LIMIT) / MAX_TRAMPOLINES) & -16
/**
 * CPython postpones freeing nested objects within two units of `SOFT_LIMIT`. These are base 2 logarithms of the unit, which
 * must grow so that a finalizer can still start a trampoline there.
 */
const [ORIGINAL_MARGIN_BITS, MARGIN_BITS] = [13, 17]
/** The libraries' functions follow this one. */
const END_OF_INTERPRETER = '_PyConfig_InitPathConfig'
/** How deeply the parser's rules may nest in CPython for WASI, and in native CPython. */
const [WASI_PARSER_DEPTH, NATIVE_PARSER_DEPTH] = [4000, 6000]
const I32_SHR_S = 0x75

/**
 * Edits the default Python runtime. Its memory, table, exports and function indices stay the same. The result is cached, so a
 * change to it needs a new `identity` in packages/jobs/src/python/edits.ts.
 * @throws AskeeError `wasm/*` if the module is not that runtime
 */
export function withDeepRecursion(runtime: Uint8Array): Uint8Array {
  const { module } = lowerSections(runtime)
  const names = [...iterateFunctionNames(runtime)]
  const indexOf = (name: string): number =>
    names.find((one) => one.name === name)?.index ??
    refuseModule('wasm/missing-export', 0, `no function ${name}`)
  const callersEnd = indexOf(END_OF_INTERPRETER)
  const matching = (patterns: string): number[] => {
    const pattern = new RegExp(`^(${patterns.trim().replace(/\s+/g, '|')})$`)
    return names.flatMap(({ name, index }) => (index < callersEnd && pattern.test(name) ? [index] : []))
  }
  // `module` has a copy of the runtime's bytes, so these edits also reach the trampoline's copies.
  for (const rule of matching(PARSER))
    replaceOperand(bodyOf(module, rule), OP.i32Eq, WASI_PARSER_DEPTH, NATIVE_PARSER_DEPTH)
  replaceOperand(bodyOf(module, indexOf('_Py_Dealloc')), I32_SHR_S, ORIGINAL_MARGIN_BITS, MARGIN_BITS)
  const terminal = new Set(matching(TERMINAL))
  const edits = planTrampoline(module, {
    entries: matching(ENTRIES),
    recursive: matching(RECURSIVE_GROUPS.join(' ')),
    callersEnd,
    isTerminal: (index) => terminal.has(index),
    shallowEnd: STACK_TOP - SHALLOW_BYTES,
    cycleBytes: CYCLE_BYTES,
    deepEntryBytes: DEEP_ENTRY_BYTES,
    limit: SOFT_LIMIT - 16,
  })
  const edit = (name: string, change: (code: Uint8Array) => Uint8Array): void => {
    const index = indexOf(name)
    edits.bodies.set(index, withCode(edits.bodies.get(index) ?? bodyOf(module, index), change))
  }
  edit('pthread_attr_getstack', encodeStackBounds)
  // The runtime's initial memory holds the limits of a stack of 128 KiB.
  const resetLimits = new ByteWriter().op(OP.call, indexOf('PyThreadState_Get'))
  resetLimits.op(OP.call, indexOf('_Py_InitializeRecursionLimits'))
  for (const name of ['run', 'run_private'])
    edit(name, (code) => new ByteWriter().bytes(resetLimits.view()).bytes(code).view())
  edit('_Py_Dealloc', withCountedDeallocation)
  return withEdits(runtime, module, edits)
}

function bodyOf({ bytes, bodies, importedFunctions }: Module, index: number): Uint8Array {
  const { start, end } = bodies[index - importedFunctions]!
  return bytes.subarray(start, end)
}

/** Overwrites a constant wherever it is the last operand of `opcode`. Both values must have encodings of the same length. */
function replaceOperand(body: Uint8Array, opcode: number, from: number, to: number): void {
  const encode = (value: number): Uint8Array => new ByteWriter(8).u8(OP.i32Const).s32(value).u8(opcode).view()
  const [old, replacement] = [encode(from), encode(to)]
  for (let at = body.indexOf(OP.i32Const); at >= 0; at = body.indexOf(OP.i32Const, at + 1))
    if (old.every((byte, offset) => body[at + offset] === byte)) body.set(replacement, at)
}

/** Changes the instructions of a function's body, and keeps its locals. */
function withCode(body: Uint8Array, change: (code: Uint8Array) => Uint8Array): Uint8Array {
  const reader = new ByteReader(body)
  readLocalGroups(reader)
  const out = new ByteWriter().range(body, 0, reader.pos)
  return out.bytes(change(body.subarray(reader.pos))).view()
}

/** Encodes `pthread_attr_getstack(attributes, &address, &size)`, from which CPython derives its limits. */
function encodeStackBounds(): Uint8Array {
  const out = new ByteWriter()
  for (const [at, value] of [STACK_BASE, STACK_TOP - STACK_BASE].entries()) {
    out.op(OP.localGet, 1 + at)
    out.u8(OP.i32Const).s32(value).bytes([OP.i32Store, 2, 0])
  }
  return out.op(OP.i32Const, 0).u8(OP.end).view()
}

/**
 * Makes `_Py_Dealloc` lower the stack pointer, which it already restores on return. It would otherwise not notice that a long
 * chain of objects nests its calls.
 */
function withCountedDeallocation(code: Uint8Array): Uint8Array {
  const reader = new ByteReader(code)
  const savesPointer =
    reader.u8() === OP.globalGet && reader.u32() === STACK_POINTER && reader.u8() === OP.localSet
  const saved = reader.u32()
  if (!savesPointer) refuseModule('wasm/invalid', 0, 'unknown form of _Py_Dealloc')
  const out = new ByteWriter().range(code, 0, reader.pos)
  out.op(OP.localGet, saved).u8(OP.i32Const).s32(DEEP_ENTRY_BYTES).u8(OP.i32Sub).op(OP.localGet, saved)
  out.op(OP.localGet, saved).u8(OP.i32Const)
  out.s32(SOFT_LIMIT + (2 << MARGIN_BITS)).u8(OP.i32GtU)
  out.u8(OP.select).op(OP.globalSet, STACK_POINTER)
  return out.range(code, reader.pos, code.length).view()
}

/** Applies the edits to the runtime's own sections, because `module` lacks its tags and reference types. It keeps its names. */
function withEdits(runtime: Uint8Array, module: Module, edits: TrampolineEdits): Uint8Array {
  const append = <T>(id: number, added: readonly T[], write: (out: ByteWriter, entry: T) => void) =>
    [id, encodeAppendedEntries(runtime, id, added, write)] as const
  const added = edits.functions.map(({ body }) => body)
  const contents = new Map<number, SectionContent>([
    append(SECTION_ID.type, edits.types, writeType),
    append(SECTION_ID.function, edits.functions, (out, { type }) => out.u32(type)),
    append(SECTION_ID.global, edits.globals.map(zeroGlobal), writeGlobal),
    [SECTION_ID.code, encodeCodeSection(module, (index) => edits.bodies.get(index), added)],
  ])
  const custom = [...iterateSections(runtime)].filter(({ id }) => id === SECTION_ID.custom)
  return withSections(
    runtime,
    contents,
    custom.map(({ offset, end }) => runtime.subarray(offset, end)),
  )
}

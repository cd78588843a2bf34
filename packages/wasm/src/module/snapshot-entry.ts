/** Lets the default Python runtime save its memory and start from it: docs/internals/execution.md. */
import { type SectionContent, withSections } from '../binary/sections.ts'
import { ByteWriter } from '../binary/writer.ts'
import { OP } from '../instrument/sequences.ts'
import { lowerSections } from '../lower/sections.ts'
import { I32 } from '../opcodes/types.ts'
import { appendBodies, encodeEntries, rawEntries, writeExport } from './extend.ts'
import { findExport, KIND, PAGE_BYTES, SECTION_ID } from './model.ts'
import { iterateFunctionNames } from './names.ts'
import { surveyModule } from './survey.ts'

type Code = readonly number[]

/** The runtime's function that runs Python source text before `run`. It is not exported. */
export const EVALUATE = 'run_private'
const WASI_CALLS = ['path_open', 'fd_read', 'fd_write', 'fd_close'] as const
type Callees = Readonly<Record<'run' | 'evaluate' | (typeof WASI_CALLS)[number], number>>

/** The runtime's stack lies below this address. Its far end is unused at the start, and holds the variables below. */
export const STACK_TOP = 16 * 1024 * 1024
const [DESCRIPTOR, TRANSFERRED, VECTOR, PATH, BUFFER] = [1024, 1028, 1032, 1040, 2048]
/** The size of a snapshot's header, and the maximum size of the source text. */
export const BUFFER_BYTES = 65_536
const ROOT_DESCRIPTOR = 3
const O_CREATE = 1
const READ_RIGHT = 1n << 1n
const WRITE_RIGHT = 1n << 6n
const EMPTY_BLOCK = 0x40
const I32_MUL = 0x6c

/**
 * Wraps the export `run` of the default Python runtime, so that it saves or restores its memory if the task has the files
 * for that. Any other program is returned unchanged.
 * @throws AskeeError `wasm/malformed`
 */
export function withSnapshotEntry(program: Uint8Array): Uint8Array {
  const { exports: names } = surveyModule(program)
  if (!names.includes('turn') || names.includes('_initialize')) return program
  const { module } = lowerSections(program)
  const imports = module.imports.filter(({ kind }) => kind === KIND.function).map(({ name }) => name)
  const callees = {
    run: findExport(module, 'run') ?? -1,
    evaluate: iterateFunctionNames(program).find(({ name }) => name === EVALUATE)?.index ?? -1,
    ...Object.fromEntries(WASI_CALLS.map((name) => [name, imports.indexOf(name)])),
  } as Callees
  const globals = rawEntries(module, SECTION_ID.global).bytes
  const hasStackFirst = [I32, 1, ...i32(STACK_TOP)].every((byte, at) => globals[at] === byte)
  if (!hasStackFirst || Object.values(callees).includes(-1)) return program

  const index = module.functions.length
  const exports = module.exports.map((one) => (one.name === 'run' ? { ...one, index } : one))
  const types = [module.functions[callees.run] as number]
  const body = Uint8Array.from([0, ...entryCode(callees), OP.end])
  const sections = new Map<number, SectionContent>([
    [
      SECTION_ID.function,
      encodeEntries(types, (out, type) => out.u32(type), rawEntries(module, SECTION_ID.function)),
    ],
    [SECTION_ID.code, appendBodies(rawEntries(module, SECTION_ID.code), [body])],
    [SECTION_ID.export, encodeEntries(exports, writeExport)],
  ])
  return withSections(program, sections)
}

function entryCode(callees: Callees): Code {
  /** Calls a function whose arguments are constants or code. */
  const call = (name: keyof Callees, ...args: (number | Code)[]): Code => [
    ...args.flatMap((one) => (typeof one === 'number' ? i32(one) : one)),
    ...new ByteWriter(8).op(OP.call, callees[name]).view(),
  ]
  const file = load(DESCRIPTOR)
  const ifOpened = (path: string, flags: number, ...body: Code[]): Code => {
    const rights = [OP.i64Const, ...new ByteWriter(8).s64(flags === 0 ? READ_RIGHT : WRITE_RIGHT).view()]
    const open = call(
      'path_open',
      ROOT_DESCRIPTOR,
      0,
      PATH,
      path.length,
      flags,
      rights,
      rights,
      0,
      DESCRIPTOR,
    )
    const name = [...path].flatMap((letter, at) => store(PATH + at, i32(letter.charCodeAt(0))))
    return when([...name, ...open, OP.i32Eqz], ...body)
  }
  const orTrap = (errorNumber: Code): Code => when(errorNumber, [OP.unreachable])
  const close = orTrap(call('fd_close', file))
  const transfer = (name: 'fd_read' | 'fd_write', address: number, length: Code): Code => [
    ...store(VECTOR, i32(address)),
    ...store(VECTOR + 4, length),
    ...orTrap(call(name, file, VECTOR, 1, TRANSFERRED)),
  ]
  const fillBuffer = transfer('fd_read', BUFFER, i32(BUFFER_BYTES))
  const aboveStack = [OP.memorySize, 0, ...i32(PAGE_BYTES), I32_MUL, ...i32(STACK_TOP), OP.i32Sub]
  const dump = (path: string): Code =>
    ifOpened(path, O_CREATE, transfer('fd_write', STACK_TOP, aboveStack), close)
  const save = [dump('.askee-before'), call('evaluate', BUFFER), dump('.askee-after'), i32(0), [OP.return]]
  // A task whose memory limit is too low for the snapshot starts without it.
  const hasGrown = [...i32(-1), ...load(BUFFER), OP.memoryGrow, 0, OP.i32LtS]
  const restore = when(hasGrown, orTrap(call('fd_read', file, BUFFER + 8, load(BUFFER + 4), TRANSFERRED)))
  return [
    ...ifOpened('.askee-preload', 0, fillBuffer, close, ...save),
    ...ifOpened('.askee/snapshot', 0, fillBuffer, restore, close),
    ...call('run'),
  ]
}

function i32(value: number): Code {
  return [OP.i32Const, ...new ByteWriter(8).s32(value).view()]
}

function load(address: number): Code {
  return [...i32(address), OP.i32Load, 0, 0]
}

function store(address: number, value: Code): Code {
  return [...i32(address), ...value, OP.i32Store, 0, 0]
}

function when(condition: Code, ...body: Code[]): Code {
  return [...condition, OP.if, EMPTY_BLOCK, ...body.flat(), OP.end]
}

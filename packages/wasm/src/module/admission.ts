import { DEEP_STACK_EXPORT } from '../constants.ts'
import { quoteName, refuseModule } from '../errors.ts'
import { I32, I64, V128 } from '../opcodes/types.ts'
import {
  findExport,
  KIND,
  type Module,
  PAGE_BYTES,
  SECTION_ID,
  signatureKey,
  typeOfFunction,
} from './model.ts'

/** The interface that a module must implement: the task interface, or none (`--no-abi`). */
export type Abi = 'askee' | 'none'

/** Properties of a module that passed admission. */
export interface AdmittedModuleInfo {
  readonly abi: Abi
  /** The task's entry point. Null for a module without the task interface. */
  readonly entry: 'run' | 'step' | null
  /** Initial and maximum memory size, in pages of 64 KiB. */
  readonly memory: { readonly min: number; readonly max: number | null } | null
  /** Number of functions, excluding imported ones. */
  readonly functions: number
  /** Names imported from module `askee`. */
  readonly imports: readonly string[]
  /** Whether the module gets a stack budget eight times as large as the default. */
  readonly deepStack: boolean
}

/** The functions that a task may import from the module `askee`, each with its `signatureKey`. */
export const ABI_IMPORTS: ReadonlyMap<string, string> = new Map([
  ['input_size', `>${I32}`],
  ['input_read', `${[I32, I32, I32]}>${I32}`],
  ['shared_read', `${[I32, I64, I32]}>${I32}`],
  ['output_write', `${[I32, I32]}>`],
  ['log', `${[I32, I32]}>`],
])

/** Checks a decoded module against the interface `abi`. @throws AskeeError `wasm/*` */
export function admitModule(module: Module, abi: Abi): AdmittedModuleInfo {
  for (const { name, offset } of module.exports) {
    if (!name.startsWith('askee_') || name === DEEP_STACK_EXPORT) continue
    const text = `export ${quoteName(name)}, a name reserved for instrumentation,`
    refuseModule('wasm/reserved-export', offset, text)
  }
  const { memory } = module
  const shape = {
    abi,
    memory: memory === null ? null : { min: memory.min, max: memory.max },
    functions: module.bodies.length,
    deepStack: module.exports.some(({ name }) => name === DEEP_STACK_EXPORT),
  }
  if (abi === 'none') return { ...shape, entry: null, imports: [] }
  const imports = admitImports(module)
  if (memory !== null && memory.max === null) {
    refuseModule('wasm/memory-unbounded', memory.offset, 'memory without a maximum')
  }
  if (findExport(module, 'memory', KIND.memory) === undefined) {
    refuseModule('wasm/missing-export', module.bytes.byteLength, 'no memory exported as "memory"')
  }
  const entry = admitEntry(module)
  admitSegments(module)
  if (entry === 'step') admitCheckpoint(module)
  return { ...shape, entry, imports }
}

function admitImports(module: Module): string[] {
  const names = new Set<string>()
  for (const { module: from, name, kind, offset, typeIndex } of module.imports) {
    const isAbiFunction = from === 'askee' && kind === KIND.function
    if (!isAbiFunction || ABI_IMPORTS.get(name) !== signatureKey(module.types[typeIndex]!)) {
      refuseModule('wasm/unknown-import', offset, `import ${quoteName(`${from}.${name}`)}`)
    }
    names.add(name)
  }
  return [...names]
}

function admitEntry(module: Module): 'run' | 'step' {
  const run = module.exports.find(({ name }) => name === 'run')
  const step = module.exports.find(({ name }) => name === 'step')
  if (run !== undefined && step !== undefined) {
    refuseModule('wasm/ambiguous-entry', step.offset, 'both run and step exported, one is allowed,')
  }
  const found =
    run ?? step ?? refuseModule('wasm/missing-export', module.bytes.byteLength, 'neither run nor step')
  const expected = found === step ? `>${I32}` : '>'
  if (found.kind !== KIND.function || signatureKey(typeOfFunction(module, found.index)!) !== expected) {
    refuseModule('wasm/missing-export', found.offset, `export ${found.name} of the wrong type`)
  }
  return found === step ? 'step' : 'run'
}

/** Checks that active segments are in bounds. Engines write them at instantiation, before any fuel is charged. */
function admitSegments(module: Module): void {
  for (const { at, items, offset } of module.elements) {
    if (at !== null && ((at.i32 ?? 0) >>> 0) + items.length > (module.table?.min ?? 0)) {
      refuseModule('wasm/segment-out-of-bounds', offset, 'element segment outside of the table')
    }
  }
  for (const { at, length, offset } of module.data) {
    if (at !== null && ((at.i32 ?? 0) >>> 0) + length > (module.memory?.min ?? 0) * PAGE_BYTES) {
      refuseModule('wasm/segment-out-of-bounds', offset, 'data segment outside of the initial memory')
    }
  }
}

/** Rejects a module that has a mutable vector global, because a checkpoint must be able to save all state between two steps. */
function admitCheckpoint(module: Module): void {
  const vector = module.globals.findIndex(({ mutable, type }) => mutable && type === V128)
  const offset = module.raw.get(SECTION_ID.global)?.start ?? 0
  if (vector >= 0) refuseModule('wasm/not-checkpointable', offset, `mutable vector in global ${vector}`)
}

/** Lowers the declared maximum memory to a limit. @throws AskeeError `wasm/memory-limit` if the initial memory exceeds it */
export function withinMemory(module: Module, bytes: number): Module {
  const { memory } = module
  if (memory === null || memory.max === null) return module
  const pages = Math.floor(bytes / PAGE_BYTES)
  const { min, offset } = memory
  if (min > pages)
    refuseModule('wasm/memory-limit', offset, `memory of ${min} pages where ${pages} are allowed`, {
      initialMemoryBytes: min * PAGE_BYTES,
    })
  return { ...module, memory: { ...memory, max: Math.min(memory.max, pages) } }
}

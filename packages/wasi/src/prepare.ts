import { AskeeError, type Digest, digestOf } from '@askee/core'
import { MIB } from '@askee/core/units'
import {
  type AdmittedModuleInfo,
  checkAdmissible,
  checkInterface,
  lowerModule,
  surveyModule,
  WASM_ERROR_CODES,
  type WasmErrorDetails,
  withDeepStack,
  withMemoryMaximum,
  withoutLauncher,
} from '@askee/wasm'
import { type InputFormat, linkAdapter, WASI_IMPORT_MODULE_NAME, withPythonMemory } from './adapter.ts'
import { reasonsToRefuse } from './reasons.ts'

export interface PrepareOptions {
  /** The task's memory limit. If the module declares no maximum for its memory, this limit becomes the maximum. */
  readonly memoryBytes: number
  /**
   * The initial memory of the default Python runtime, up to half of `memoryBytes`. A runner reuses its instance after tasks that
   * need no more, but a node with a lower limit cannot run it. Default 128 MiB.
   */
  readonly initialMemoryBytes?: number
  /** Input and output format of a WASI program. Default `plain`. */
  readonly input?: InputFormat
  /** Whether a WASI program mounts the campaign's shared files (`computeImageLayout`). Older nodes reject such tasks. */
  readonly shared?: boolean
  /** Whether a WASI program with `described` input reports what it does, in `ProgramOutput.report`. */
  readonly isObserved?: boolean
  /** `deep` gives eight times the default stack budget, which WASI programs always get. Older nodes reject such tasks. */
  readonly stack?: 'usual' | 'deep'
  /** Skips the check of the function bodies, for a pinned module that is known to pass. Every node still checks them. */
  readonly isKnownAdmissible?: boolean
}

export interface PreparedTask {
  /** The module to sign and send. */
  readonly module: Uint8Array
  /**
   * Digest of the compiler's output before `prepareTask` converted it. Unlike the converted module, that output does not depend
   * on the version of Askee.
   */
  readonly source: Digest
  readonly admission: AdmittedModuleInfo
  /** `program` for a WASI preview 1 program, `task` for a module that uses the task interface directly. */
  readonly kind: 'program' | 'task'
  /** Socket functions that the program imports. They always fail, because tasks have no network. */
  readonly networkFunctions: readonly string[]
}

/**
 * Converts a compiler's output into the module that nodes run. The conversion is deterministic.
 *
 * @throws AskeeError `wasm/*`, whose message lists all problems and how to build the module instead
 */
export async function prepareTask(
  compiled: Uint8Array,
  {
    memoryBytes,
    initialMemoryBytes,
    input = 'plain',
    shared = false,
    isObserved = false,
    stack = 'usual',
    isKnownAdmissible = false,
  }: PrepareOptions,
): Promise<PreparedTask> {
  const bytes = withoutLauncher(compiled)
  const survey = surveyModule(bytes)
  const reasons = reasonsToRefuse(survey)
  const isProgram = survey.imports.some(({ module }) => module === WASI_IMPORT_MODULE_NAME)
  const build = shared ? 'shared' : 'basic'
  const format = isObserved && input === 'described' ? 'observed' : input
  try {
    const limits = { maxMemoryBytes: memoryBytes }
    const linked = isProgram
      ? await linkAdapter(bytes, memoryBytes, format, build, initialMemoryBytes)
      : undefined
    let module = linked ?? withMemoryMaximum(lowerIfNeeded(bytes), memoryBytes)
    let admission = isKnownAdmissible ? checkInterface(module, memoryBytes) : checkAdmissible(module, limits)
    if (stack === 'deep' && !admission.deepStack) {
      module = withDeepStack(module)
      admission = checkAdmissible(module, limits)
    }
    const networkFunctions = survey.imports.map(({ name }) => name).filter((name) => /^sock_/.test(name))
    const kind = isProgram ? 'program' : 'task'
    return { module, source: digestOf(bytes), admission, kind, networkFunctions }
  } catch (error) {
    throw explained(error, reasons)
  }
}

/**
 * Returns what {@link prepareTask} gives for the default Python runtime with another memory size, without linking it again.
 * @param task its result for `initialMemoryBytes: 0`
 * @throws AskeeError `wasm/*` if the limit is too low
 */
export function resizePythonTask(
  task: PreparedTask,
  { memoryBytes, initialMemoryBytes }: Pick<PrepareOptions, 'memoryBytes' | 'initialMemoryBytes'>,
): PreparedTask {
  try {
    const module = withPythonMemory(task.module, memoryBytes, initialMemoryBytes)
    return { ...task, module, admission: checkInterface(module, memoryBytes) }
  } catch (error) {
    throw explained(error, [])
  }
}

const LOWERABLE: readonly string[] = ['wasm/exceptions', 'wasm/reference-types', 'wasm/extended-const']

/**
 * Rewrites WebAssembly features that admission would reject into simpler ones. A task that uses no such feature is returned
 * unchanged, so that its digest and fuel use stay the same.
 */
function lowerIfNeeded(task: Uint8Array): Uint8Array {
  try {
    checkAdmissible(task, { abi: 'none' })
    return task
  } catch (error) {
    return error instanceof AskeeError && LOWERABLE.includes(error.code) ? lowerModule(task) : task
  }
}

/** Adds advice for the user to an admission error. */
function explained(error: unknown, reasons: readonly string[]): unknown {
  if (!(error instanceof AskeeError) || !(WASM_ERROR_CODES as readonly string[]).includes(error.code))
    return error
  const advice = reasons.length > 0 ? reasons : [adviseOn(error)].filter((text) => text !== undefined)
  if (advice.length === 0) return error
  const text = [`${error.message}.`, ...advice].join(advice.length > 1 ? '\n- ' : ' ')
  return new AskeeError(error.code, text, error.details, { cause: error })
}

function adviseOn({ code, details }: AskeeError): string | undefined {
  const { initialMemoryBytes } = details as Partial<WasmErrorDetails>
  if (initialMemoryBytes === undefined) return ADVICE[code]
  const needed = Math.ceil(initialMemoryBytes / MIB)
  return `It starts with ${needed} MiB of memory. Allow more than that, such as --memory-mb ${Math.min(2 * needed, 4096)}.`
}

/** Build advice by error code, for errors that `reasonsToRefuse` does not explain. */
const ADVICE: Readonly<Record<string, string>> = {
  'wasm/threads': 'Build it for one thread: without -pthread and without the target feature atomics.',
  'wasm/relaxed-simd': 'Its results differ between processors. Build it without -mrelaxed-simd.',
  'wasm/exceptions':
    'Exceptions may carry one pointer, as those of C, C++ and Rust do, and tags cannot be imported.',
  'wasm/tail-call': 'Build it without the target feature tail-call (-mno-tail-call).',
  'wasm/reference-types': 'Build it without the target feature reference-types (-mno-reference-types).',
  'wasm/memory64': 'Build it for wasm32, not wasm64.',
  'wasm/gc':
    'Languages that need the garbage collector of WebAssembly cannot be run. Use a compiler for wasm32-wasi.',
  'wasm/missing-export':
    'A task is a program for WASI preview 1 (it exports _start), or exports memory and either run or step (askee help reference/determinism).',
}

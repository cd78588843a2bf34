import { AskeeError, type Digest, digestOf } from '@askee/core'
import {
  type Admission,
  check,
  surveyModule,
  WASM_ERROR_CODES,
  withDeepStack,
  withMemoryMaximum,
} from '@askee/wasm'
import { type InputForm, linkAdapter, WASI_MODULE } from './adapter.ts'
import { reasonsToRefuse } from './reasons.ts'

export interface PrepareOptions {
  /** Memory that the task is given. Written into modules that declare no maximum. */
  readonly memoryBytes: number
  /** Of a program for WASI. Default `plain`. */
  readonly input?: InputForm
  /** `deep`: functions may call one another eight times as deeply, as in every program for WASI. Older nodes take no such task. */
  readonly stack?: 'usual' | 'deep'
}

export interface PreparedTask {
  /** To be signed and sent. */
  readonly module: Uint8Array
  /** Of what the compiler wrote: other versions of Askee may make another module of it. */
  readonly source: Digest
  readonly admission: Admission
  /** Whether it is a program for WASI preview 1, or a task that calls the interface of tasks itself. */
  readonly kind: 'program' | 'task'
  /** Functions for a network that a program imports: they answer that there is none. */
  readonly networkFunctions: readonly string[]
  /** Ways in which the task may give wrong results, each with its remedy. Show them to the person. */
  readonly warnings: readonly string[]
}

/**
 * The module that nodes run, made of what a compiler wrote: the same bytes for the same module and options.
 * @throws AskeeError `wasm/*`; its message gives every reason at once, and how to build the module instead
 */
export async function prepareTask(
  bytes: Uint8Array,
  { memoryBytes, input = 'plain', stack = 'usual' }: PrepareOptions,
): Promise<PreparedTask> {
  const survey = surveyModule(bytes)
  const reasons = reasonsToRefuse(survey)
  const isProgram = survey.imports.some(({ module }) => module === WASI_MODULE)
  try {
    const limits = { maxMemoryBytes: memoryBytes }
    const linked = isProgram ? await linkAdapter(bytes, memoryBytes, input) : undefined
    let module = linked?.module ?? withMemoryMaximum(bytes, memoryBytes)
    let admission = check(module, limits)
    if (stack === 'deep' && !admission.deepStack) {
      module = withDeepStack(module)
      admission = check(module, limits)
    }
    const networkFunctions = survey.imports.map(({ name }) => name).filter((name) => /^sock_/.test(name))
    const kind = isProgram ? 'program' : 'task'
    return {
      module,
      source: digestOf(bytes),
      admission,
      kind,
      networkFunctions,
      warnings: linked?.warnings ?? [],
    }
  } catch (error) {
    throw explained(error, reasons)
  }
}

/** The refusal with what the person can do about it. */
function explained(error: unknown, reasons: readonly string[]): unknown {
  if (!(error instanceof AskeeError) || !(WASM_ERROR_CODES as readonly string[]).includes(error.code))
    return error
  const advice = reasons.length > 0 ? reasons : [ADVICE[error.code]].filter((text) => text !== undefined)
  if (advice.length === 0) return error
  const text = [`${error.message}.`, ...advice].join(advice.length > 1 ? '\n- ' : ' ')
  return new AskeeError(error.code, text, error.details, { cause: error })
}

/** How to build without what was found, where the survey has not said it already. */
const ADVICE: Readonly<Record<string, string>> = {
  'wasm/threads': 'Build it for one thread: without -pthread and without the target feature atomics.',
  'wasm/relaxed-simd': 'Its results differ between processors. Build it without -mrelaxed-simd.',
  'wasm/exceptions':
    'Build it without WebAssembly exceptions: C++ with -fno-exceptions, Rust with panic=abort.',
  'wasm/tail-call': 'Build it without the target feature tail-call (-mno-tail-call).',
  'wasm/reference-types': 'Build it without the target feature reference-types (-mno-reference-types).',
  'wasm/memory64': 'Build it for wasm32, not wasm64.',
  'wasm/gc':
    'Languages that need the garbage collector of WebAssembly cannot be run. Use a compiler for wasm32-wasi.',
  'wasm/memory-limit': 'Give the task more memory: --memory-mb.',
  'wasm/missing-export':
    'A task is a program for WASI preview 1 (it exports _start), or exports memory and either run or step (docs/determinism.md).',
}

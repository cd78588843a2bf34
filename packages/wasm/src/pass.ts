import { ChunkedWriter, joinParts } from './binary/chunked-writer.ts'
import { COMPACT_CODE_THRESHOLD_BYTES, FUEL_PER_STEP, LARGE_MODULE_BYTES } from './constants.ts'
import { isAdmissionError } from './errors.ts'
import { meterFunctions } from './instrument/meter.ts'
import { partsOf, writeInstrumentedModule } from './instrument/module.ts'
import { planInstrumentation } from './instrument/plan.ts'
import { withReset } from './instrument/reset.ts'
import { type Abi, type AdmittedModuleInfo, admitModule, withinMemory } from './module/admission.ts'
import { decodeModule } from './module/decode.ts'
import type { Module } from './module/model.ts'
import { optimizeKernels } from './optimize/kernels.ts'
import { DEFAULT_OPTIMIZER, STRESS_OPTIMIZER } from './optimize/optimizer.ts'
import { makeResumable } from './resumable/module.ts'

export interface InstrumentationOptions {
  /** `askee` (default) requires the task interface; `none` allows any imports and exports. */
  readonly abi?: Abi
  /**
   * The task's memory limit in bytes. A larger declared maximum is lowered to it, so that memory.grow fails alike on
   * every node. A module with a larger initial memory is rejected (`wasm/memory-limit`).
   */
  readonly maxMemoryBytes?: number
  /**
   * Whether to convert a task that exports `run` into one that exports `step`, which an executor can stop and resume. The
   * conversion does not change the output, trap or fuel use. A module that cannot be converted keeps `run`.
   */
  readonly checkpoints?: boolean
  /** Fuel of one step of a converted task. Default {@link FUEL_PER_STEP}; tests use less, to suspend more often. */
  readonly sliceFuel?: number
  /**
   * Functions that start at or after this byte offset in the instrumented code are converted to a smaller but slower form.
   * Default {@link COMPACT_CODE_THRESHOLD_BYTES}; tests use 0.
   */
  readonly compactFrom?: number
  /**
   * Whether to optimize a converted task, which changes neither its results nor its checkpoints. Default true. Tests use
   * `stress`, which treats small functions like large ones.
   */
  readonly optimize?: boolean | 'stress'
  /**
   * A task with `run` of at least this many bytes is treated as a language runtime: its instance can be reset, and its vector
   * kernels are optimized even without checkpoints. Neither changes a result. Default {@link LARGE_MODULE_BYTES}; tests use 0.
   */
  readonly runtimeFrom?: number
  /** Whether a conversion also returns its `record`. */
  readonly keepsRecord?: boolean
}

export interface InstrumentationResult {
  readonly bytes: Uint8Array
  readonly admission: AdmittedModuleInfo
  /** Why the task could not be made resumable although the `checkpoints` option was set. */
  readonly withoutCheckpoints?: string
  /** What `reuseConvertedCode` needs besides `bytes`. A task with less code than `compactFrom` has none. */
  readonly record?: Uint8Array
}

export type InstrumentedParts = Omit<InstrumentationResult, 'bytes' | 'record'> & {
  readonly parts: readonly Uint8Array[]
  readonly record?: readonly Uint8Array[]
}

/**
 * Checks whether a module may be run. It runs all of {@link instrument} and discards the output, because the
 * instrumented size is only known then. It takes linear time and is safe for untrusted bytes.
 *
 * @throws AskeeError `wasm/*` ({@link WasmErrorCode}) with the violation and its byte offset
 */
export function checkAdmissible(bytes: Uint8Array, options: InstrumentationOptions = {}): AdmittedModuleInfo {
  return instrumentInParts(bytes, options).admission
}

/**
 * The part of {@link checkAdmissible} that does not read function bodies, for a module whose code is checked elsewhere.
 * @throws AskeeError `wasm/*`
 */
export function checkInterface(bytes: Uint8Array, maxMemoryBytes: number): AdmittedModuleInfo {
  return admitModule(withinMemory(decodeModule(bytes), maxMemoryBytes), 'askee')
}

/**
 * Adds fuel metering, a stack limit and NaN canonicalization to a module, as specified in docs/reference/determinism.md. The
 * output is deterministic and within the sizes of `ADMISSION_LIMITS`.
 *
 * @throws AskeeError `wasm/*` ({@link WasmErrorCode}) with the violation and its byte offset
 */
export function instrument(bytes: Uint8Array, options: InstrumentationOptions = {}): InstrumentationResult {
  const { parts, record, ...result } = instrumentInParts(bytes, options)
  return { bytes: joinParts(parts), ...result, ...(record && { record: joinParts(record) }) }
}

/** Like {@link instrument}, but returns the module in pieces, which saves a copy. */
export function instrumentInParts(bytes: Uint8Array, options: InstrumentationOptions): InstrumentedParts {
  const decoded = decodeModule(bytes)
  const { maxMemoryBytes, abi = 'askee', checkpoints = false } = options
  const {
    sliceFuel = FUEL_PER_STEP,
    compactFrom = COMPACT_CODE_THRESHOLD_BYTES,
    keepsRecord = false,
  } = options
  const module = maxMemoryBytes === undefined ? decoded : withinMemory(decoded, maxMemoryBytes)
  const admission = admitModule(module, abi)
  const isRuntime =
    admission.entry === 'run' && bytes.byteLength >= (options.runtimeFrom ?? LARGE_MODULE_BYTES)
  if (!checkpoints || admission.entry !== 'run')
    return { parts: meteredModule(module, admission, isRuntime), admission }
  const settings = options.optimize === 'stress' ? STRESS_OPTIMIZER : DEFAULT_OPTIMIZER
  const optimizer = options.optimize === false ? null : settings
  try {
    const conversion = { sliceFuel, compactFrom, optimizer, isResettable: isRuntime, keepsRecord }
    return { ...makeResumable(module, admission, conversion), admission }
  } catch (error) {
    if (!isAdmissionError(error)) throw error
    return {
      parts: meteredModule(module, admission, isRuntime),
      admission,
      withoutCheckpoints: error.message,
    }
  }
}

function meteredModule(module: Module, admission: AdmittedModuleInfo, isRuntime: boolean): Uint8Array[] {
  const plan = planInstrumentation(module, admission, false)
  const code = new ChunkedWriter()
  const functions = meterFunctions(module, plan, code)
  const metered = writeInstrumentedModule(module, plan, code.chunks, null)
  if (!isRuntime || functions.some(({ changesTables }) => changesTables)) return partsOf(metered)
  return partsOf(withReset(optimizeKernels(metered, module, plan, functions), module))
}

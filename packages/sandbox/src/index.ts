/**
 * Runs tasks in separate processes. `Executor` is the interface, implemented by `createNativeExecutor` (wasmtime under
 * the warden of native-sandbox/), `createSandboxedV8Executor` (V8 under the same warden) and `createPortableExecutor`
 * (V8 in a plain Node process). `chooseExecutor` selects the strongest one available. FRAMES.md specifies the frames
 * and checkpoints that they share.
 */

export { encodeTaskCheckpoint, extractCheckpointOutput, extractCheckpointState } from './checkpoint.ts'
export { type ChooseExecutorInit, chooseExecutor, type ExecutorPolicy } from './choose.ts'
export * from './executor.ts'
export { enforcesCpuLimit, listIsolatingLayers } from './layers.ts'
export { BACKTRACE_SECTION, MAX_OUTPUT_BYTES } from './messages.ts'
export type { CompiledModuleCacheInit } from './native/compiled-cache.ts'
export * from './native/executor.ts'
export { locateNativeBinaries, type NativeBinaries } from './native/locate.ts'
export { createOutputSpool } from './output-spool.ts'
export { joinParts } from './payload-stream.ts'
export * from './portable/builtin-program.ts'
export * from './portable/executor.ts'
export { assembleSharedData, MAX_SHARED_BYTES, MAX_SHARED_FILES, type SharedDataPart } from './shared-data.ts'
export { digestOfInput, type ExecutionInput, toInputFields } from './task-input.ts'
export { INITIAL_THROTTLE_STATE, nextThrottleState, type ThrottleState } from './throttle.ts'
export { createSandboxedV8Executor, type SandboxedV8ExecutorInit } from './v8/executor.ts'
export { attemptUnderWarden } from './v8/probe.ts'

/**
 * Runs tasks in separate processes. `Executor` is the interface, implemented by `createNativeExecutor` (wasmtime under
 * the warden of native-sandbox/), `createSandboxedV8Executor` (V8 under the same warden) and `createPortableExecutor`
 * (V8 in a plain Node process). `chooseExecutor` selects the strongest one available. FRAMES.md specifies the frames
 * and checkpoints that they share.
 */
export { sealCheckpoint, stateOf } from './checkpoint.ts'
export { type ChooseExecutorInit, chooseExecutor, type ExecutorPolicy } from './choose.ts'
export * from './executor.ts'
export type { CompiledCacheInit } from './native/compiled-cache.ts'
export {
  createNativeExecutor,
  type NativeExecutorComponents,
  type NativeExecutorInit,
} from './native/executor.ts'
export { locateNative, type NativeBinaries } from './native/locate.ts'
export { FRESH_PACE, nextPace, type Pace } from './pace.ts'
export {
  createPortableExecutor,
  type PortableExecutorComponents,
  type PortableExecutorInit,
} from './portable/executor.ts'
export { type OwnProgram, type OwnProgramLimits, runOwnProgram } from './portable/own-program.ts'
export { holdsProcessorShare } from './processor-hold.ts'
export { createHeldV8Executor, type HeldV8ExecutorInit } from './v8/executor.ts'

// biome-ignore-all assist/source/organizeImports: each alias keeps its comment
/** @deprecated Use {@link createSandboxedV8Executor}. */
export { createSandboxedV8Executor as createHeldV8Executor } from './v8/executor.ts'
/** @deprecated Use {@link SandboxedV8ExecutorInit}. */
export type { SandboxedV8ExecutorInit as HeldV8ExecutorInit } from './v8/executor.ts'
/** @deprecated Use {@link enforcesCpuLimit}. */
export { enforcesCpuLimit as holdsProcessorShare } from './layers.ts'
/** @deprecated Use {@link INITIAL_THROTTLE_STATE}. */
export { INITIAL_THROTTLE_STATE as FRESH_PACE } from './throttle.ts'
/** @deprecated Use {@link nextThrottleState}. */
export { nextThrottleState as nextPace } from './throttle.ts'
/** @deprecated Use {@link ThrottleState}. */
export type { ThrottleState as Pace } from './throttle.ts'
/** @deprecated Use {@link BuiltinProgram}. */
export type { BuiltinProgram as OwnProgram } from './portable/builtin-program.ts'
/** @deprecated Use {@link BuiltinProgramLimits}. */
export type { BuiltinProgramLimits as OwnProgramLimits } from './portable/builtin-program.ts'
/** @deprecated Use {@link runBuiltinProgram}. */
export { runBuiltinProgram as runOwnProgram } from './portable/builtin-program.ts'
/** @deprecated Use {@link extractCheckpointState}. */
export { extractCheckpointState as stateOf } from './checkpoint.ts'
/** @deprecated Use {@link encodeTaskCheckpoint}. */
export { encodeTaskCheckpoint as sealCheckpoint } from './checkpoint.ts'
/** @deprecated Use {@link locateNativeBinaries}. */
export { locateNativeBinaries as locateNative } from './native/locate.ts'
/** @deprecated Use {@link ContainmentLayerStatus}. */
export type { ContainmentLayerStatus as LayerReport } from './executor.ts'
/** @deprecated Use {@link TaskResourceUsage}. */
export type { TaskResourceUsage as UsageReport } from './executor.ts'
/** @deprecated Use {@link RunningTaskHandle}. */
export type { RunningTaskHandle as Execution } from './executor.ts'
/** @deprecated Use {@link CompiledModuleCacheInit}. */
export type { CompiledModuleCacheInit as CompiledCacheInit } from './native/compiled-cache.ts'

export {
  /** @deprecated */ encodeTaskCheckpoint as sealCheckpoint,
  /** @deprecated */ extractCheckpointState as stateOf,
} from '../src/checkpoint.ts'
export type {
  /** @deprecated */ ContainmentLayerStatus as LayerReport,
  /** @deprecated */ RunningTaskHandle as Execution,
  /** @deprecated */ TaskResourceUsage as UsageReport,
} from '../src/executor.ts'
export { /** @deprecated */ enforcesCpuLimit as holdsProcessorShare } from '../src/layers.ts'
export type {
  /** @deprecated */ CompiledModuleCacheInit as CompiledCacheInit,
} from '../src/native/compiled-cache.ts'
export { /** @deprecated */ locateNativeBinaries as locateNative } from '../src/native/locate.ts'
export {
  /** @deprecated */ type BuiltinProgram as OwnProgram,
  /** @deprecated */ type BuiltinProgramLimits as OwnProgramLimits,
  /** @deprecated */ runBuiltinProgram as runOwnProgram,
} from '../src/portable/builtin-program.ts'
export {
  /** @deprecated */ INITIAL_THROTTLE_STATE as FRESH_PACE,
  /** @deprecated */ nextThrottleState as nextPace,
  /** @deprecated */ type ThrottleState as Pace,
} from '../src/throttle.ts'
export {
  /** @deprecated */ createSandboxedV8Executor as createHeldV8Executor,
  /** @deprecated */ type SandboxedV8ExecutorInit as HeldV8ExecutorInit,
} from '../src/v8/executor.ts'

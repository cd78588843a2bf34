export {
  /** @deprecated */ FUEL_COUNTER_EXPORT as FUEL_GLOBAL,
  /** @deprecated */ HOST_OOM_SENTINEL as HOST_SHORTAGE,
  /** @deprecated */ INSTRUMENTATION_PASS_VERSION as PASS_VERSION,
  /** @deprecated */ MAX_UNCHARGED_LEAF_BYTES as STACK_LEAF_BYTES,
  /** @deprecated */ STACK_BUDGET_EXPORT as STACK_GLOBAL,
  /** @deprecated */ STACK_FRAME_OVERHEAD_BYTES as STACK_FRAME_BYTES,
  /** @deprecated */ STATE_GETTER_EXPORT as STATE_GET,
  /** @deprecated */ STATE_SETTER_EXPORT as STATE_SET,
  /** @deprecated */ STATE_WORD_COUNT_EXPORT as STATE_WORDS_GLOBAL,
} from '../src/constants.ts'
export type { /** @deprecated */ ResultDigestFields as ResultParts } from '../src/digest.ts'
export { /** @deprecated */ ADMISSION_LIMITS as LIMITS } from '../src/limits.ts'
export type { /** @deprecated */ AdmittedModuleInfo as Admission } from '../src/module/admission.ts'
export { /** @deprecated */ withMergedDataSegments as withJoinedData } from '../src/module/join-data.ts'
export { /** @deprecated */ withPauseAtFuel as pausingAt } from '../src/module/pause.ts'
export {
  /** @deprecated */ canStackOverwriteData as hasExposedStack,
  /** @deprecated */ withRelocatedStack as withStackAbove,
} from '../src/module/stack.ts'
export { /** @deprecated */ FUEL_COSTS_V1 as COSTS_V1 } from '../src/opcodes/costs.ts'
export {
  /** @deprecated */ checkAdmissible as check,
  /** @deprecated */ type InstrumentationOptions as PassOptions,
  /** @deprecated */ type InstrumentationResult as Instrumented,
} from '../src/pass.ts'
export type {
  /** @deprecated */ InstrumentationThreadOptions as ThreadOptions,
} from '../src/thread/instrument-in-thread.ts'

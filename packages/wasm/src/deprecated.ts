// biome-ignore-all assist/source/organizeImports: each alias keeps its comment
/** @deprecated Use {@link withPauseAtFuel}. */
export { withPauseAtFuel as pausingAt } from './module/pause.ts'
/** @deprecated Use {@link withMergedDataSegments}. */
export { withMergedDataSegments as withJoinedData } from './module/join-data.ts'
/** @deprecated Use {@link HOST_OOM_SENTINEL}. */
export { HOST_OOM_SENTINEL as HOST_SHORTAGE } from './constants.ts'
/** @deprecated Use {@link MAX_UNCHARGED_LEAF_BYTES}. */
export { MAX_UNCHARGED_LEAF_BYTES as STACK_LEAF_BYTES } from './constants.ts'
/** @deprecated Use {@link STACK_FRAME_OVERHEAD_BYTES}. */
export { STACK_FRAME_OVERHEAD_BYTES as STACK_FRAME_BYTES } from './constants.ts'
/** @deprecated Use {@link STATE_GETTER_EXPORT}. */
export { STATE_GETTER_EXPORT as STATE_GET } from './constants.ts'
/** @deprecated Use {@link STATE_SETTER_EXPORT}. */
export { STATE_SETTER_EXPORT as STATE_SET } from './constants.ts'
/** @deprecated Use {@link canStackOverwriteData}. */
export { canStackOverwriteData as hasExposedStack } from './module/stack.ts'
/** @deprecated Use {@link withRelocatedStack}. */
export { withRelocatedStack as withStackAbove } from './module/stack.ts'
/** @deprecated Use {@link STATE_WORD_COUNT_EXPORT}. */
export { STATE_WORD_COUNT_EXPORT as STATE_WORDS_GLOBAL } from './constants.ts'
/** @deprecated Use {@link STACK_BUDGET_EXPORT}. */
export { STACK_BUDGET_EXPORT as STACK_GLOBAL } from './constants.ts'
/** @deprecated Use {@link FUEL_COUNTER_EXPORT}. */
export { FUEL_COUNTER_EXPORT as FUEL_GLOBAL } from './constants.ts'
/** @deprecated Use {@link checkAdmissible}. */
export { checkAdmissible as check } from './pass.ts'
/** @deprecated Use {@link InstrumentationResult}. */
export type { InstrumentationResult as Instrumented } from './pass.ts'
/** @deprecated Use {@link INSTRUMENTATION_PASS_VERSION}. */
export { INSTRUMENTATION_PASS_VERSION as PASS_VERSION } from './constants.ts'
/** @deprecated Use {@link ResultDigestFields}. */
export type { ResultDigestFields as ResultParts } from './digest.ts'
/** @deprecated Use {@link ADMISSION_LIMITS}. */
export { ADMISSION_LIMITS as LIMITS } from './limits.ts'
/** @deprecated Use {@link AdmittedModuleInfo}. */
export type { AdmittedModuleInfo as Admission } from './module/admission.ts'
/** @deprecated Use {@link FUEL_COSTS_V1}. */
export { FUEL_COSTS_V1 as COSTS_V1 } from './opcodes/costs.ts'
/** @deprecated Use {@link InstrumentationOptions}. */
export type { InstrumentationOptions as PassOptions } from './pass.ts'
/** @deprecated Use {@link InstrumentationThreadOptions}. */
export type { InstrumentationThreadOptions as ThreadOptions } from './thread/instrument-in-thread.ts'

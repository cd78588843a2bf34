/**
 * Deterministic WebAssembly: admission checks, and the instrumentation pass that makes every engine give the same
 * output, trap and fuel. Nothing here runs a module. The specification is docs/reference/determinism.md.
 */

export { instrumentInThread } from '#thread'
export * from './constants.ts'
export * from './deprecated.ts'
export { type ResultDigestFields, resultDigest } from './digest.ts'
export { WASM_ERROR_CODES, type WasmError, type WasmErrorCode, type WasmErrorDetails } from './errors.ts'
export { ADMISSION_LIMITS } from './limits.ts'
export { type LinkPlan, linkLibrary } from './link/link.ts'
export { repairCallSignatures } from './link/mismatches.ts'
export { lowerModule } from './lower/module.ts'
export type { Abi, AdmittedModuleInfo } from './module/admission.ts'
export { extractCustomSectionRecords, withCustomSectionRecord } from './module/custom-sections.ts'
export { withMergedDataSegments } from './module/join-data.ts'
export { withLauncher, withoutLauncher } from './module/launcher.ts'
export { withPauseAtFuel } from './module/pause.ts'
export { withDeepStack, withMemoryMaximum, withoutCustomSections } from './module/rewrite.ts'
export { withSnapshotEntry } from './module/snapshot-entry.ts'
export { canStackOverwriteData, withRelocatedStack } from './module/stack.ts'
export { type ModuleSurvey, surveyModule } from './module/survey.ts'
export { FUEL_COSTS_V1 } from './opcodes/costs.ts'
export { referenceDigestOf } from './optimize/module.ts'
export * from './pass.ts'
export { type FiberPlan, withFibers } from './resumable/fibers.ts'
export type { InstrumentationThreadOptions } from './thread/instrument-in-thread.ts'
export { isTrapCode, TRAP_CODES, type TrapCode } from './trap.ts'

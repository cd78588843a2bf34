// biome-ignore-all assist/source/organizeImports: each alias keeps its comment
/** @deprecated Use {@link checkDataCompatibility}. */
export { checkDataCompatibility as tryData } from './agent.ts'
/** @deprecated Use {@link waitingForLeaseError}. */
export { waitingForLeaseError as waiting } from '@askee/recovery/node'
/** @deprecated Use {@link PreflightProblem}. */
export type { PreflightProblem as Hindrance } from './runtime/preflight.ts'
/** @deprecated Use {@link runPreflightChecks}. */
export { runPreflightChecks as findHindrances } from './runtime/preflight.ts'

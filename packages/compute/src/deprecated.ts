// biome-ignore-all assist/source/organizeImports: each alias keeps its comment
/** @deprecated Use {@link incidentOf}. */
export { incidentOf as mishapOf } from './coordinator/blame.ts'
/** @deprecated Import it from `@askee/trust`. */
export { wilsonLowerBound } from '@askee/trust'

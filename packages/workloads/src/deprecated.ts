// biome-ignore-all assist/source/organizeImports: each alias keeps its comment
/** @deprecated Use {@link runWorkloadPlan}. */
export { runWorkloadPlan as carryOut } from './workload.ts'
/** @deprecated Use {@link WorkloadResourceLimits}. */
export type { WorkloadResourceLimits as ResourceHint } from './workload.ts'
/** @deprecated Use {@link WorkloadPlan}. */
export type { WorkloadPlan as Plan } from './workload.ts'

/** @deprecated Use {@link runPlan}. */
export { runPlan as carryOut } from './workload.ts'

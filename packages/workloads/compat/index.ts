export {
  /** @deprecated */ runWorkloadPlan as carryOut,
  /** @deprecated */ type WorkloadPlan as Plan,
  /** @deprecated */ type WorkloadResourceLimits as ResourceHint,
} from '../src/workload.ts'

export {
  /** @deprecated */ type VerifiedFraud as Fraud,
  /** @deprecated */ verifyFraudProof as verifyFraud,
} from '@askee/compute-protocol/disputes/proof'
export type { /** @deprecated */ ReceiptBatch as Receipts } from '@askee/compute-protocol/documents'
export { /** @deprecated */ MAX_DURATION_BY_KIND as KIND_DEADLINES } from '@askee/compute-protocol/manifest'
export { /** @deprecated */ COMPUTE_PROTOCOL_IDS as PROTOCOLS } from '@askee/compute-protocol/names'
export { /** @deprecated */ computeResultCommitment as commitmentOf } from '@askee/compute-protocol/result'
export { /** @deprecated */ createCampaignTopicRules as computeTopics } from '@askee/compute-protocol/topic'
export type {
  /** @deprecated */ AssuranceMode as Assurance,
} from '@askee/requester/api'
export {
  /** @deprecated */ classifyLeaseLoss as blameOf,
  /** @deprecated */ type LeaseLossCategory as Blame,
  /** @deprecated */ observationForLostLease as mishapOf,
} from '@askee/requester/coordinator/blame'
export {
  /** @deprecated */ DEFAULT_COORDINATOR_POLICY as DEFAULT_POLICY,
} from '@askee/requester/coordinator/state'
export { /** @deprecated Import it from `@askee/trust`. */ wilsonLowerBound } from '@askee/trust'
export type {
  /** @deprecated */ AllowedWorkLevel as AdmittedWork,
  /** @deprecated */ ConsentResourceUsage as ConsentUse,
  /** @deprecated */ ConsentStorageUsage as StorageUse,
} from '@askee/worker/api'

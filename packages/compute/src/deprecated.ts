export { /** @deprecated Import it from `@askee/trust`. */ wilsonLowerBound } from '@askee/trust'
export type {
  /** @deprecated */ AllowedWorkLevel as AdmittedWork,
  /** @deprecated */ AssuranceMode as Assurance,
  /** @deprecated */ ConsentResourceUsage as ConsentUse,
  /** @deprecated */ ConsentStorageUsage as StorageUse,
} from './api.ts'
export {
  /** @deprecated */ classifyLeaseLoss as blameOf,
  /** @deprecated */ type LeaseLossCategory as Blame,
  /** @deprecated */ observationForLostLease as mishapOf,
} from './coordinator/blame.ts'
export { /** @deprecated */ DEFAULT_COORDINATOR_POLICY as DEFAULT_POLICY } from './coordinator/state.ts'
export {
  /** @deprecated */ type VerifiedFraud as Fraud,
  /** @deprecated */ verifyFraudProof as verifyFraud,
} from './disputes/proof.ts'
export type { /** @deprecated */ ReceiptBatch as Receipts } from './protocol/documents.ts'
export { /** @deprecated */ MAX_DURATION_BY_KIND as KIND_DEADLINES } from './protocol/manifest.ts'
export { /** @deprecated */ COMPUTE_PROTOCOL_IDS as PROTOCOLS } from './protocol/names.ts'
export { /** @deprecated */ computeResultCommitment as commitmentOf } from './protocol/result.ts'
export { /** @deprecated */ createCampaignTopicRules as computeTopics } from './protocol/topic.ts'

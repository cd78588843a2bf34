// biome-ignore-all assist/source/organizeImports: each alias keeps its comment
/** @deprecated Use {@link observationForLostLease}. */
export { observationForLostLease as mishapOf } from './coordinator/blame.ts'
/** @deprecated Import it from `@askee/trust`. */
export { wilsonLowerBound } from '@askee/trust'
/** @deprecated Use {@link classifyLeaseLoss}. */
export { classifyLeaseLoss as blameOf } from './coordinator/blame.ts'
/** @deprecated Use {@link VerifiedFraud}. */
export type { VerifiedFraud as Fraud } from './disputes/proof.ts'
/** @deprecated Use {@link MAX_DURATION_BY_KIND}. */
export { MAX_DURATION_BY_KIND as KIND_DEADLINES } from './protocol/manifest.ts'
/** @deprecated Use {@link AllowedWorkLevel}. */
export type { AllowedWorkLevel as AdmittedWork } from './api.ts'
/** @deprecated Use {@link createCampaignTopicRules}. */
export { createCampaignTopicRules as computeTopics } from './protocol/topic.ts'
/** @deprecated Use {@link ConsentResourceUsage}. */
export type { ConsentResourceUsage as ConsentUse } from './api.ts'
/** @deprecated Use {@link verifyFraudProof}. */
export { verifyFraudProof as verifyFraud } from './disputes/proof.ts'
/** @deprecated Use {@link AssuranceMode}. */
export type { AssuranceMode as Assurance } from './api.ts'
/** @deprecated Use {@link ConsentStorageUsage}. */
export type { ConsentStorageUsage as StorageUse } from './api.ts'
/** @deprecated Use {@link LeaseLossCategory}. */
export type { LeaseLossCategory as Blame } from './coordinator/blame.ts'
/** @deprecated Use {@link DEFAULT_COORDINATOR_POLICY}. */
export { DEFAULT_COORDINATOR_POLICY as DEFAULT_POLICY } from './coordinator/state.ts'
/** @deprecated Use {@link COMPUTE_PROTOCOL_IDS}. */
export { COMPUTE_PROTOCOL_IDS as PROTOCOLS } from './protocol/names.ts'
/** @deprecated Use {@link ReceiptBatch}. */
export type { ReceiptBatch as Receipts } from './protocol/documents.ts'
/** @deprecated Use {@link computeResultCommitment}. */
export { computeResultCommitment as commitmentOf } from './protocol/result.ts'

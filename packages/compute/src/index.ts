/**
 * Replicated computation. A requester's node coordinates its own campaigns, and volunteers' nodes work for the requesters they
 * consented to help. Volunteers commit to their results and then reveal them. A vote decides, with the requester as referee.
 */

export { verifyBrokenCommitment } from '@askee/compute-protocol/broken-commitment'
export { type VerifiedFraud, verifyFraudProof } from '@askee/compute-protocol/disputes/proof'
export {
  type Commitment,
  type Receipt,
  type ReceiptBatch,
  verifyCommitment,
  verifyReceipts,
} from '@askee/compute-protocol/documents'
export { isRoutineCode } from '@askee/compute-protocol/failure-codes'
export {
  MAX_CAMPAIGN_DURATION,
  MAX_DURATION_BY_KIND,
  type Manifest,
  type SignedManifest,
  verifyManifest,
} from '@askee/compute-protocol/manifest'
export { COMPUTE_PROTOCOL_IDS } from '@askee/compute-protocol/names'
export { computeResultCommitment } from '@askee/compute-protocol/result'
export { CAMPAIGN_TOPIC, createCampaignTopicRules } from '@askee/compute-protocol/topic'
export type { TransferStatus } from '@askee/compute-protocol/transfers'
export { closeAdmission } from '@askee/requester/admission/close'
export type * from '@askee/requester/api'
export type { RequesterComponents } from '@askee/requester/components'
export {
  classifyLeaseLoss,
  type LeaseLossCategory,
  observationForLostLease,
} from '@askee/requester/coordinator/blame'
export { type CoordinatorPolicy, DEFAULT_COORDINATOR_POLICY } from '@askee/requester/coordinator/state'
export { type RequesterInit, refereeCpusOf } from '@askee/requester/init'
export type { ReputationSource } from '@askee/requester/reputation'
export { createRequester } from '@askee/requester/requester'
export { storeImage } from '@askee/requester/shared-image'
export * from '@askee/requester/trust-wiring'
export type * from '@askee/worker/api'
export type { WorkerComponents, WorkerJob } from '@askee/worker/components'
export type { WorkerInit } from '@askee/worker/init'
export { calculateSlotLimits } from '@askee/worker/slot-count'
export { createWorker } from '@askee/worker/worker'

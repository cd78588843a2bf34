/**
 * Replicated computation. A requester's node coordinates its own campaigns, and volunteers' nodes work for the requesters they
 * consented to help. Volunteers commit to their results and then reveal them. A vote decides, with the requester as referee.
 */
export * from './api.ts'
export { classifyLeaseLoss, type LeaseLossCategory, observationForLostLease } from './coordinator/blame.ts'
export { type CoordinatorPolicy, DEFAULT_COORDINATOR_POLICY } from './coordinator/state.ts'
export * from './deprecated.ts'
export { type VerifiedFraud, verifyFraudProof } from './disputes/proof.ts'
export { verifyBrokenCommitment } from './protocol/broken-commitment.ts'
export {
  type Commitment,
  type Receipt,
  type ReceiptBatch,
  verifyCommitment,
  verifyReceipts,
} from './protocol/documents.ts'
export {
  MAX_CAMPAIGN_DURATION,
  MAX_DURATION_BY_KIND,
  type Manifest,
  type SignedManifest,
  verifyManifest,
} from './protocol/manifest.ts'
export { COMPUTE_PROTOCOL_IDS } from './protocol/names.ts'
export { computeResultCommitment } from './protocol/result.ts'
export { CAMPAIGN_TOPIC, createCampaignTopicRules } from './protocol/topic.ts'
export type { RequesterComponents } from './requester/components.ts'
export type { RequesterInit } from './requester/init.ts'
export type { ReputationSource } from './requester/reputation.ts'
export { createRequester } from './requester/requester.ts'
export { storeImage } from './requester/shared-image.ts'
export * from './requester/trust-wiring.ts'
export type { WorkerComponents } from './worker/components.ts'
export type { WorkerInit } from './worker/init.ts'
export { calculateSlotLimits } from './worker/slot-count.ts'
export { createWorker } from './worker/worker.ts'

/**
 * The requester's and worker's state machines without I/O, for a simulator that supplies its own time, network, disk
 * and randomness. The caller executes the effects that they return.
 */
export { CheckpointVotes, type ReportedCheckpoint } from './coordinator/checkpoint-votes.ts'
export { computeVerificationStats } from './coordinator/confidence.ts'
export type { CoordinatorEffect, CoordinatorEvent, RevealedResult } from './coordinator/events.ts'
export {
  allowHeartbeatInterval,
  findLostLeases,
  heartbeatInterval,
  initialLivenessState,
  isInContact,
  type LivenessState,
  monitorLease,
  recordContact,
  recordFrozenLeases,
  recordHeartbeat,
  renewLease,
  stopMonitoring,
} from './coordinator/liveness.ts'
export { applyCoordinatorEvent as stepCoordinator } from './coordinator/machine.ts'
export { CoordinatorPacer } from './coordinator/pacing.ts'
export {
  initialCoordinatorState,
  restoreState,
  type StateRecord,
  serializeStateRecords,
} from './coordinator/records.ts'
export { DEFAULT_REFEREE_SHARE } from './coordinator/referee.ts'
export type {
  CoordinatorConfig,
  CoordinatorState,
  LeaseRecord,
} from './coordinator/state.ts'
export type { StateRecordKey } from './coordinator/types.ts'
export { findQueueChange } from './coordinator/waiting-leases.ts'
export * from './machines/deprecated.ts'
export { MAX_CAMPAIGN_DURATION } from './protocol/manifest.ts'
export { computeResultCommitment, digestOfResultClaim } from './protocol/result.ts'
export { toCampaignEvent } from './requester/campaign-events.ts'
export { runGeneratorToEnd } from './requester/generators.ts'
export { resolveRequesterInit } from './requester/init.ts'
export { reportLeasesToRouter } from './requester/routing-feedback.ts'
export { heartbeatListOf, selectLeasesToEnd, WORKER_PAUSED_CODE } from './worker/admitted.ts'
export { planNextCheckpoint } from './worker/checkpoint-policy.ts'
export type { WorkerEffect, WorkerEvent } from './worker/events.ts'
export { resolveWorkerInit } from './worker/init.ts'
export { transitionWorker as stepWorker } from './worker/machine.ts'
export { calculateSlotLimits, countSlots } from './worker/slot-count.ts'
export { initialWorkerState, type WorkerLease, type WorkerState } from './worker/state.ts'

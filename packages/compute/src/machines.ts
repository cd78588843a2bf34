/**
 * The requester's and worker's state machines without I/O, for a simulator that supplies its own time, network, disk
 * and randomness. The caller executes the effects that they return.
 */
export { CheckpointVotes, type ReportedCheckpoint } from './coordinator/checkpoint-votes.ts'
export { computeVerificationStats } from './coordinator/confidence.ts'
export type { CoordinatorEffect, CoordinatorEvent, Reveal } from './coordinator/events.ts'
export {
  findLostLeases,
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
export { step as stepCoordinator } from './coordinator/machine.ts'
export { restoreState, type StateRecord, serializeStateRecords } from './coordinator/records.ts'
export { DEFAULT_REFEREE_SHARE } from './coordinator/referee.ts'
export {
  type CoordinatorConfig,
  type CoordinatorState,
  initialCoordinatorState,
  type LeaseRecord,
} from './coordinator/state.ts'
export type { RecordKey } from './coordinator/types.ts'
export * from './machines/deprecated.ts'
export { MAX_CAMPAIGN_DURATION } from './protocol/manifest.ts'
export { commitmentOf, digestOfClaim } from './protocol/result.ts'
export { toCampaignEvent } from './requester/campaign-events.ts'
export { runToEnd } from './requester/generators.ts'
export { resolveRequesterInit } from './requester/init.ts'
export { reportLeasesToRouter } from './requester/routing-feedback.ts'
export { leasesToEnd, WORKER_PAUSED_CODE } from './worker/admitted.ts'
export { planNextCheckpoint } from './worker/checkpoint-policy.ts'
export type { WorkerEffect, WorkerEvent } from './worker/events.ts'
export { resolveWorkerInit } from './worker/init.ts'
export { step as stepWorker } from './worker/machine.ts'
export { initialWorkerState, type WorkerLease, type WorkerState } from './worker/state.ts'

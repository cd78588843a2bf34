/**
 * The requester's and worker's state machines without I/O, for a simulator that supplies its own time, network, disk
 * and randomness. The caller executes the effects that they return.
 */

export { MAX_CAMPAIGN_DURATION } from '@askee/compute-protocol/manifest'
export { computeResultCommitment, digestOfResultClaim } from '@askee/compute-protocol/result'
export { toCampaignEvent } from '@askee/requester/campaign-events'
export { CheckpointVotes, type ReportedCheckpoint } from '@askee/requester/coordinator/checkpoint-votes'
export { computeVerificationStats } from '@askee/requester/coordinator/confidence'
export type { CoordinatorEffect, CoordinatorEvent, RevealedResult } from '@askee/requester/coordinator/events'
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
} from '@askee/requester/coordinator/liveness'
export { applyCoordinatorEvent as stepCoordinator } from '@askee/requester/coordinator/machine'
export { CoordinatorPacer } from '@askee/requester/coordinator/pacing'
export {
  initialCoordinatorState,
  restoreState,
  type StateRecord,
  serializeStateRecords,
} from '@askee/requester/coordinator/records'
export { DEFAULT_REFEREE_SHARE } from '@askee/requester/coordinator/referee-budget'
export type {
  CoordinatorConfig,
  CoordinatorState,
  LeaseRecord,
} from '@askee/requester/coordinator/state'
export type { StateRecordKey } from '@askee/requester/coordinator/types'
export { findQueueChange } from '@askee/requester/coordinator/waiting-leases'
export { runGeneratorToEnd } from '@askee/requester/generators'
export { refereeCpusOf, resolveRequesterInit } from '@askee/requester/init'
export { reportLeasesToRouter } from '@askee/requester/routing-feedback'
export { heartbeatListOf, selectLeasesToEnd, WORKER_PAUSED_CODE } from '@askee/worker/admitted'
export { planNextCheckpoint } from '@askee/worker/checkpoint-policy'
export type { WorkerEffect, WorkerEvent } from '@askee/worker/events'
export { resolveWorkerInit } from '@askee/worker/init'
export { transitionWorker as stepWorker } from '@askee/worker/machine'
export { calculateSlotLimits, countSlots } from '@askee/worker/slot-count'
export { initialWorkerState, type WorkerLease, type WorkerState } from '@askee/worker/state'

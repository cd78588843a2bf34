/** The requester's state machines without I/O, for a simulator that supplies its own time, network, disk and randomness. */

export { toCampaignEvent } from './campaigns/campaign-events.ts'
export {
  type AuthoredCheckpoint,
  CheckpointVotes,
  type ReportedCheckpoint,
} from './coordinator/checkpoint-votes.ts'
export { computeVerificationStats } from './coordinator/confidence.ts'
export { findQueueChange } from './coordinator/leases/waiting-leases.ts'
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
export type { CoordinatorEffect, CoordinatorEvent, RevealedResult } from './coordinator/state/events.ts'
export { DEFAULT_REFEREE_SHARE } from './coordinator/state/referee-budget.ts'
export type {
  CoordinatorConfig,
  CoordinatorState,
  LeaseRecord,
} from './coordinator/state/state.ts'
export type { StateRecordKey } from './coordinator/state/types.ts'
export { refereeCpusOf, resolveRequesterInit } from './init.ts'
export { runGeneratorToEnd } from './journal/generators.ts'
export { reportLeasesToRouter } from './volunteers/routing-feedback.ts'

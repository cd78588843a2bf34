// biome-ignore-all assist/source/organizeImports: each alias keeps its comment
/** @deprecated Use {@link findLostLeases}. */
export { findLostLeases as checkLiveness } from '../coordinator/liveness.ts'
/** @deprecated Use {@link recordContact}. */
export { recordContact as contacted } from '../coordinator/liveness.ts'
/** @deprecated Use {@link recordFrozenLeases}. */
export { recordFrozenLeases as froze } from '../coordinator/liveness.ts'
/** @deprecated Use {@link recordHeartbeat}. */
export { recordHeartbeat as heard } from '../coordinator/liveness.ts'
/** @deprecated Use {@link renewLease}. */
export { renewLease as renew } from '../coordinator/liveness.ts'
/** @deprecated Use {@link stopMonitoring}. */
export { stopMonitoring as unwatch } from '../coordinator/liveness.ts'
/** @deprecated Use {@link monitorLease}. */
export { monitorLease as watch } from '../coordinator/liveness.ts'
/** @deprecated Use {@link runGeneratorToEnd}. */
export { runGeneratorToEnd as atOnce } from '../requester/generators.ts'
/** @deprecated Use {@link reportLeasesToRouter}. */
export { reportLeasesToRouter as learnFrom } from '../requester/routing-feedback.ts'
/** @deprecated Use {@link serializeStateRecords}. */
export { serializeStateRecords as recordsOf } from '../coordinator/records.ts'
/** @deprecated Use {@link WORKER_PAUSED_CODE}. */
export { WORKER_PAUSED_CODE as NOT_NOW } from '../worker/admitted.ts'
/** @deprecated Use {@link selectLeasesToEnd}. */
export { selectLeasesToEnd as endedBy } from '../worker/admitted.ts'
/** @deprecated Use {@link initialWorkerState}. */
export { initialWorkerState as initialWorker } from '../worker/state.ts'
/** @deprecated Use {@link initialLivenessState}. */
export { initialLivenessState as initialLiveness } from '../coordinator/liveness.ts'
/** @deprecated Use {@link initialCoordinatorState}. */
export { initialCoordinatorState as initialState } from '../coordinator/state.ts'
/** @deprecated Use {@link digestOfResultClaim}. */
export { digestOfResultClaim as claimDigest } from '../protocol/result.ts'
/** @deprecated Use {@link RevealedResult}. */
export type { RevealedResult as Reveal } from '../coordinator/events.ts'
/** @deprecated Use {@link StateRecordKey}. */
export type { StateRecordKey as RecordKey } from '../coordinator/types.ts'
/** @deprecated Use {@link computeResultCommitment}. */
export { computeResultCommitment as commitmentOf } from '../protocol/result.ts'

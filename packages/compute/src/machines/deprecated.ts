export type { /** @deprecated */ RevealedResult as Reveal } from '../coordinator/events.ts'
export {
  /** @deprecated */ findLostLeases as checkLiveness,
  /** @deprecated */ initialLivenessState as initialLiveness,
  /** @deprecated */ monitorLease as watch,
  /** @deprecated */ recordContact as contacted,
  /** @deprecated */ recordFrozenLeases as froze,
  /** @deprecated */ recordHeartbeat as heard,
  /** @deprecated */ renewLease as renew,
  /** @deprecated */ stopMonitoring as unwatch,
} from '../coordinator/liveness.ts'
export {
  /** @deprecated */ initialCoordinatorState as initialState,
  /** @deprecated */ serializeStateRecords as recordsOf,
} from '../coordinator/records.ts'
export type { /** @deprecated */ StateRecordKey as RecordKey } from '../coordinator/types.ts'
export {
  /** @deprecated */ computeResultCommitment as commitmentOf,
  /** @deprecated */ digestOfResultClaim as claimDigest,
} from '../protocol/result.ts'
export { /** @deprecated */ runGeneratorToEnd as atOnce } from '../requester/generators.ts'
export { /** @deprecated */ reportLeasesToRouter as learnFrom } from '../requester/routing-feedback.ts'
export {
  /** @deprecated */ selectLeasesToEnd as endedBy,
  /** @deprecated */ WORKER_PAUSED_CODE as NOT_NOW,
} from '../worker/admitted.ts'
export { /** @deprecated */ initialWorkerState as initialWorker } from '../worker/state.ts'

export {
  /** @deprecated */ computeResultCommitment as commitmentOf,
  /** @deprecated */ digestOfResultClaim as claimDigest,
} from '@askee/compute-protocol/result'
export type { /** @deprecated */ RevealedResult as Reveal } from '@askee/requester/coordinator/events'
export {
  /** @deprecated */ findLostLeases as checkLiveness,
  /** @deprecated */ initialLivenessState as initialLiveness,
  /** @deprecated */ monitorLease as watch,
  /** @deprecated */ recordContact as contacted,
  /** @deprecated */ recordFrozenLeases as froze,
  /** @deprecated */ recordHeartbeat as heard,
  /** @deprecated */ renewLease as renew,
  /** @deprecated */ stopMonitoring as unwatch,
} from '@askee/requester/coordinator/liveness'
export {
  /** @deprecated */ initialCoordinatorState as initialState,
  /** @deprecated */ serializeStateRecords as recordsOf,
} from '@askee/requester/coordinator/records'
export type { /** @deprecated */ StateRecordKey as RecordKey } from '@askee/requester/coordinator/types'
export { /** @deprecated */ runGeneratorToEnd as atOnce } from '@askee/requester/generators'
export { /** @deprecated */ reportLeasesToRouter as learnFrom } from '@askee/requester/routing-feedback'
export {
  /** @deprecated */ selectLeasesToEnd as endedBy,
  /** @deprecated */ WORKER_PAUSED_CODE as NOT_NOW,
} from '@askee/worker/admitted'
export { /** @deprecated */ initialWorkerState as initialWorker } from '@askee/worker/state'

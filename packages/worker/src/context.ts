import type { TransferTracker } from '@askee/compute-protocol/transfers'
import type { Milliseconds, NodeId } from '@askee/core'
import type { WorkerComponents } from './components.ts'
import type { LeaseDataStore } from './data/lease-data.ts'
import type { ConsentCheckedOperations } from './execution/gated-work.ts'
import type { RunRegistry } from './execution/run.ts'
import type { WorkerInit } from './init.ts'
import type { EndedLeaseTracker } from './leases/ended-leases.ts'
import type { LeaseManager } from './leases/lease-manager.ts'
import type { Ledger } from './ledger.ts'
import type { ConsentBandwidthLimiter } from './limits/consent-bandwidth.ts'
import type { StorageQuotaManager } from './limits/consent-storage.ts'

/** The components, options and state that all parts of a worker share. */
export interface WorkerContext extends WorkerComponents {
  readonly init: Required<WorkerInit>
  readonly gated: ConsentCheckedOperations
  readonly bandwidth: ConsentBandwidthLimiter
  readonly transfers: TransferTracker
  readonly storage: StorageQuotaManager
  readonly leases: LeaseManager
  readonly leaseData: LeaseDataStore
  readonly endedLeases: EndedLeaseTracker
  readonly runs: RunRegistry
  /** Returns null while the worker is stopped. */
  readonly ledger: () => Ledger | null
  /** Returns the signal that aborts when the worker stops. */
  readonly stopping: () => AbortSignal
  /** Whether the governor currently allows no new work. */
  readonly isPaused: () => boolean
  /** Whether the requester has accepted an offer since it connected. */
  readonly isRegisteredWith: (requester: NodeId) => boolean
  /** Whether the requester's response to an offer showed a release that this one does not work with. */
  readonly isOutdated: (requester: NodeId) => boolean
  /** The heartbeat interval that the requester set last, or 0. It grows with the pool, and also paces other messages. */
  readonly intervalOf: (requester: NodeId) => Milliseconds
}

import type { ProtocolFeature } from '@askee/compute-protocol/features'
import type { TransferTracker } from '@askee/compute-protocol/transfers'
import type { Milliseconds, NodeId } from '@askee/core'
import type { WorkerComponents } from './components.ts'
import type { ConsentBandwidthLimiter } from './consent-bandwidth.ts'
import type { StorageQuotaManager } from './consent-storage.ts'
import type { EndedLeaseTracker } from './ended-leases.ts'
import type { ConsentCheckedOperations } from './gated-work.ts'
import type { WorkerInit } from './init.ts'
import type { LeaseDataStore } from './lease-data.ts'
import type { LeaseManager } from './lease-manager.ts'
import type { Ledger } from './ledger.ts'
import type { RunRegistry } from './run.ts'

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
  readonly supports: (requester: NodeId, feature: ProtocolFeature) => boolean
  /** The heartbeat interval that the requester set last, or 0. It grows with the pool, and also paces other messages. */
  readonly intervalOf: (requester: NodeId) => Milliseconds
}

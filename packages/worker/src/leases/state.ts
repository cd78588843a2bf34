import {
  BoundedMap,
  type CampaignId,
  type Fuel,
  type LeaseId,
  type Milliseconds,
  type NodeId,
  type Timestamp,
} from '@askee/core'
import type { AllowedWorkLevel } from '../api.ts'
import type { WorkerInit } from '../init.ts'
import type { SlotLimits } from '../limits/slot-count.ts'
import { type QueueTimeouts, resolveQueueTimeouts } from '../timing.ts'
import type { WorkerLease } from './lease.ts'

export type { WorkerLease }

const MAX_CAMPAIGN_PEAKS = 256

/** The worker capacity used by one requester, or by all together. */
export interface CapacityUsage {
  /** Number of uncommitted leases. */
  live: number
  /** Total number of leases. */
  held: number
  /** Bytes of inputs and results. A pending result counts at its maximum size. */
  bytes: number
}

export function createEmptyUsage(): CapacityUsage {
  return { live: 0, held: 0, bytes: 0 }
}

/** The slot time that a requester or a campaign has used. Only differences between shares are meaningful. */
export interface Share {
  used: Milliseconds
  /** When it last had a task. */
  activeAt: Timestamp
}

export interface CampaignShare extends Share {
  priority: number
}

export interface RequesterShare extends Share {
  readonly campaigns: Map<CampaignId, CampaignShare>
}

/** The worker's state. Only its leases are persisted. */
export interface WorkerState {
  readonly config: WorkerConfig
  readonly leases: Map<LeaseId, WorkerLease>
  /** The uncommitted leases by task id, oldest first. This worker holds at most one per task. */
  readonly live: Map<string, WorkerLease>
  /** The slots in use, by lease id. Only the scheduler adds to them. */
  readonly slots: Map<LeaseId, { readonly lease: WorkerLease; readonly use: 'run' | 'replay' | 'reserved' }>
  /** The committed lease whose replay waits for a slot. */
  replay: WorkerLease | null
  limits: SlotLimits
  readonly timeouts: QueueTimeouts
  /** The peak memory of each campaign's most recently finished task. */
  readonly campaignPeaks: BoundedMap<CampaignId, number>
  /** Number of tasks that have begun. */
  begun: number
  readonly shares: Map<NodeId, RequesterShare>
  /** The time up to which slot time has been added to the shares. */
  chargedAt: Timestamp
  allowedWork: AllowedWorkLevel
  /** Requesters that have leases here and do not respond. */
  readonly unreachable: Set<NodeId>
  /** Capacity used per requester, and in total. */
  readonly usage: Map<NodeId, CapacityUsage>
  readonly total: CapacityUsage
  completed: number
  failed: number
  refused: number
  readonly credit: Map<NodeId, Fuel>
}

export interface WorkerConfig
  extends Required<
    Pick<WorkerInit, 'slots' | 'queue' | 'held' | 'heldBytes' | 'share' | 'leaseSlack' | 'retention'>
  > {
  /** How long a lease may wait for a slot before it is handed back, unless it is buffered. Default: no limit. */
  readonly queueTimeout?: Milliseconds
}

export function initialWorkerState(config: WorkerConfig): WorkerState {
  return {
    config,
    leases: new Map(),
    live: new Map(),
    slots: new Map(),
    replay: null,
    limits: { slots: config.slots, memoryBytes: Number.POSITIVE_INFINITY },
    timeouts: resolveQueueTimeouts(config.queueTimeout),
    campaignPeaks: new BoundedMap(MAX_CAMPAIGN_PEAKS),
    begun: 0,
    shares: new Map(),
    chargedAt: 0,
    allowedWork: 'all',
    unreachable: new Set(),
    usage: new Map(),
    total: createEmptyUsage(),
    completed: 0,
    failed: 0,
    refused: 0,
    credit: new Map(),
  }
}

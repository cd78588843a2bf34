import type { ImageRef } from '@askee/compute-protocol/shared-image'
import type { CampaignId, Digest, Fuel, LeaseId, Milliseconds, NodeId, Timestamp } from '@askee/core'
import type { AllowedWorkLevel } from './api.ts'
import type { WorkerInit } from './init.ts'

/** The worker capacity used by one requester, or by all together. */
export interface CapacityUsage {
  /** Number of uncommitted leases. */
  live: number
  /** Number of uncommitted leases that are fetching, waiting for a slot or running. */
  busy: number
  /** Total number of leases. */
  held: number
  /** Bytes of inputs and results. A pending result counts at its maximum size. */
  bytes: number
}

export function createEmptyUsage(): CapacityUsage {
  return { live: 0, busy: 0, held: 0, bytes: 0 }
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
  /** Leases that are accepted but not started, oldest first. */
  queued: LeaseId[]
  /** Leases that are fetching or running, and finished ones whose slots are still reserved. */
  readonly active: Set<WorkerLease>
  readonly shares: Map<NodeId, RequesterShare>
  /** The time up to which slot time has been added to the shares. */
  chargedAt: Timestamp
  allowedWork: AllowedWorkLevel
  /** Requesters that have leases here and do not respond. */
  readonly unreachable: Set<NodeId>
  /** One key, made of campaign id and task index, for each live lease. This worker holds at most one live lease per task. */
  readonly liveTasks: Set<string>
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
  /** How long a renewable lease may wait for a slot before it is handed back, unless it is buffered. Default: no limit. */
  readonly queueTimeout?: Milliseconds
}

type WorkerStage = 'queued' | 'fetching' | 'running' | 'committed' | 'revealed'

export interface WorkerLease {
  readonly id: LeaseId
  readonly campaign: CampaignId
  readonly task: number
  readonly requester: NodeId
  readonly consent: string
  readonly module: Digest
  readonly shared?: ImageRef | undefined
  readonly acceptedAt: Timestamp
  /** The time that the lease was granted for. */
  readonly duration: Milliseconds
  /** When the lease expires. Once the result is committed, this is the campaign's deadline. */
  expires: Timestamp
  readonly deadline: Timestamp
  /** The bytes that the lease counts against `heldBytes`. */
  bytes: number
  /** The fuel that the result used, or null before there is a result. Credit never exceeds this amount. */
  fuel: Fuel | null
  /** Digests of the signed documents in which this lease's receipt was sent, oldest first. */
  receipts: readonly Digest[]
  /** Set if the requester renews the lease while its task makes progress, up to the task's limits and the deadline. */
  isRenewable?: true
  /** Whether the requester lets the lease wait without a time limit, and recalls it if another node is idle. */
  isBuffered?: boolean
  /** Whether the task has run on this node. */
  hasBegun?: boolean
  /** Whether a fetching lease has its module and input, and needs only a slot. */
  isReady?: boolean
  /** Whether a queued lease needs data from its unreachable requester. */
  isBlocked?: boolean
  stage: WorkerStage
  since: Timestamp
}

export function initialWorkerState(config: WorkerConfig): WorkerState {
  return {
    config,
    leases: new Map(),
    queued: [],
    active: new Set(),
    shares: new Map(),
    chargedAt: 0,
    allowedWork: 'all',
    unreachable: new Set(),
    liveTasks: new Set(),
    usage: new Map(),
    total: createEmptyUsage(),
    completed: 0,
    failed: 0,
    refused: 0,
    credit: new Map(),
  }
}

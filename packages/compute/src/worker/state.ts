import type { CampaignId, Digest, Fuel, LeaseId, Milliseconds, NodeId, Timestamp } from '@askee/core'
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

/** The worker's state. It is not persisted: after a restart, only leases with a checkpoint continue. */
export interface WorkerState {
  readonly config: WorkerConfig
  readonly leases: Map<LeaseId, WorkerLease>
  /** Leases that are accepted but not started, oldest first. */
  queued: LeaseId[]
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
  /** How long a renewable lease may wait for a slot before it is handed back. Default: until it expires. */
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
  stage: WorkerStage
  since: Timestamp
}

export function initialWorkerState(config: WorkerConfig): WorkerState {
  return {
    config,
    leases: new Map(),
    queued: [],
    liveTasks: new Set(),
    usage: new Map(),
    total: createEmptyUsage(),
    completed: 0,
    failed: 0,
    refused: 0,
    credit: new Map(),
  }
}

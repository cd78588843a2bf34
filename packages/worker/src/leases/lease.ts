import type { ImageRef } from '@askee/compute-protocol/shared-image'
import type { CampaignId, Digest, Fuel, LeaseId, Milliseconds, NodeId, Timestamp } from '@askee/core'

interface LeaseTerms {
  readonly id: LeaseId
  readonly campaign: CampaignId
  readonly task: number
  readonly requester: NodeId
  readonly consent: string
  readonly module: Digest
  readonly shared?: ImageRef | undefined
  acceptedAt: Timestamp
  /** The time that the lease was granted for. */
  readonly duration: Milliseconds
  /** When the lease expires. Once the result is committed, this is the campaign's deadline. */
  expires: Timestamp
  readonly deadline: Timestamp
  /** The bytes that the lease counts against `heldBytes`. */
  bytes: number
  /** The task's peak memory so far. It outlasts a suspension, because the task needs as much when it resumes. */
  peakBytes: number
  /** The order in which tasks first ran on this node, or null if this one has not begun. */
  readonly startOrder: number | null
  /** When the lease entered its stage. */
  since: Timestamp
  /** Whether it may wait without a time limit. The requester recalls it if another node is idle. */
  isBuffered: boolean
}

/** The package's README describes the stages. */
type Stage =
  | { readonly stage: 'queued' | 'blocked' | 'fetching' | 'ready' | 'starting' | 'finished' }
  | { readonly stage: 'running'; readonly startOrder: number }
  | {
      readonly stage: 'committed' | 'revealed'
      /** The fuel that the result used. Credit never exceeds it. */
      readonly fuel: Fuel
      /** Digests of the signed documents in which the lease's receipt was sent, oldest first. */
      receipts: readonly Digest[]
    }

export type WorkerLease = LeaseTerms & Stage

type Staged = Pick<WorkerLease, 'stage'>

/** Changes a lease's stage. A lease keeps its identity, which distinguishes it from a later lease with the same id. */
export function move(lease: WorkerLease, stage: Stage, now: Timestamp): void {
  Object.assign(lease, stage, { since: now })
}

export function isQueued({ stage }: Staged): boolean {
  return stage === 'queued' || stage === 'blocked'
}

/** Whether a run is working on the lease's task. */
export function isActive({ stage }: Staged): boolean {
  return stage === 'fetching' || stage === 'ready' || stage === 'starting' || stage === 'running'
}

/** Whether the lease is in a buffer and waits for its turn, so that it does not expire. */
export function isWaitingInBuffer(lease: WorkerLease): boolean {
  return lease.isBuffered && (isQueued(lease) || lease.stage === 'ready' || lease.stage === 'starting')
}

export function isCommitted(lease: WorkerLease): lease is WorkerLease & { stage: 'committed' | 'revealed' } {
  return lease.stage === 'committed' || lease.stage === 'revealed'
}

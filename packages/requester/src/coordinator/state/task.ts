import type { Digest, LeaseId, Milliseconds, NodeId, Timestamp } from '@askee/core'
import type { DisputingLeasePair, EngineName, RefereeResult, Vote } from './types.ts'

/**
 * A task is open until it is accepted or undecidable. An accepted task is reopened if its result comes into doubt. Each
 * transition creates a new record, so read the task again after a call that may decide or reopen it.
 */
export type TaskRecord = OpenTask | AcceptedTask | UndecidableTask

export interface OpenTask extends TaskHistory {
  readonly status: 'open'
  readonly outcome: null
  /** Number of distinct nodes that should vote. */
  readonly wanted: number
  readonly replication: Replication
  readonly dispute: DisputeState
  /** Whether the task needs a result from an auditor, a node chosen at random. */
  readonly needsAuditor: boolean
  /** The time since which no node has been eligible for the task. */
  readonly stuckSince: Timestamp | null
  /** The result that was accepted before the task was reopened, and how many nodes had voted for it. */
  readonly delivered: { readonly vote: Vote; readonly witnesses: number } | null
}

export interface AcceptedTask extends TaskHistory {
  readonly status: 'accepted'
  readonly outcome: {
    readonly kind: 'accepted'
    readonly vote: Vote
    readonly receipts: readonly Digest[]
    /** Set if the checker passed the result; absent if equal votes decided. */
    readonly checked?: true
    /** Set if the results differed and a majority decided, because the referee could not run the task. */
    readonly contested?: true
    /** Set if the result rests on the single vote of one of the researcher's own nodes. */
    readonly own?: true
  }
  /** If one trusted node computed the task alone, that node's lease. */
  readonly soleLease: LeaseId | null
  /** How many votes for the result came from each engine. */
  readonly agreed: Readonly<Partial<Record<EngineName, number>>>
  /** The votes for the result. Empty if the task cannot be reopened: the referee ran it, or there is no referee. */
  readonly witnesses: readonly AcceptedVoteRecord[]
}

interface UndecidableTask extends TaskHistory {
  readonly status: 'undecidable'
  readonly outcome: { readonly kind: 'undecidable'; readonly reason: string }
  /** Whether a result had been accepted earlier. */
  readonly isWithdrawn: boolean
}

/** The fields that a task keeps in every transition. */
interface TaskHistory {
  readonly index: number
  /** Leases not yet judged or lost. */
  readonly leases: readonly LeaseId[]
  /** Number of leases assigned so far, without those that were recalled before they started. */
  readonly replicas: number
  /** The time at which the task stops waiting for slow replicas. */
  readonly stragglersUntil: Timestamp | null
  /** CPU time of the accepted result, if a node reported it. */
  readonly cpuTime: Milliseconds | null
  /** The referee's result. */
  readonly reference: RefereeResult | null
  readonly attempts: FailedAttempts
  readonly checkpoints: TaskCheckpoints
  readonly review: TaskReview
}

type Replication =
  /** All replicas are assigned as soon as possible. */
  | { readonly kind: 'quorum' }
  /** One trusted node computes the task alone. */
  | { readonly kind: 'single'; readonly lease: LeaseId }
  /** The last replica is `held` until another replica has a result, and `released` afterwards. */
  | { readonly kind: 'held' | 'released' }

type DisputeState =
  | { readonly kind: 'none' }
  | { readonly kind: 'running'; readonly leases: DisputingLeasePair }
  /** A dispute has ended without a conclusion, so no other is started. */
  | { readonly kind: 'inconclusive' }

interface FailedAttempts {
  /** Number of leases lost through their nodes' own fault. */
  readonly losses: number
  /** No replica is assigned before this time, because too many nodes failed. */
  readonly pausedUntil: Timestamp
  /** Each node's failure count for this task and the end of its backoff. */
  readonly tried: Readonly<Record<NodeId, { readonly failures: number; readonly until: Timestamp }>>
  /** Nodes whose consent allows too little disk, memory or time for this task. Each maps to the id of that consent. */
  readonly misfits: Readonly<Record<NodeId, string>>
  /** The last failure that each node reported; null before the first. */
  readonly failures: Readonly<Record<NodeId, FailureRecord>> | null
  /** How many nodes that were chosen at random reported a failure. */
  readonly failedDraws?: number
  /** How many random draws were among too few nodes, or led to neither a result nor a failure. */
  readonly missedDraws?: number
}

interface TaskCheckpoints {
  /** The newest checkpoint that f+1 nodes agreed on and that the requester has downloaded. */
  readonly agreed: AgreedCheckpoint | null
  /** The nodes that were offered the agreed checkpoint. Tracked only in campaigns with a referee. */
  readonly resumers: readonly NodeId[]
}

/** The checks of a task beyond its planned replicas, and their findings. */
interface TaskReview {
  /** Who audits the result, as chosen at random. */
  readonly audit: 'undrawn' | 'none' | 'referee' | 'volunteer'
  /** Set if the audit was drawn while the replicas were still running. */
  readonly isDrawnEarly?: true
  /** Whether such a draw chose no audit. `audit` stays `undrawn`, so that the checks before a draw still apply. */
  readonly isSpared?: boolean
  /** Set if the audit was drawn at the rate for the researcher's own nodes. */
  readonly isOwnDraw?: boolean
  /** Whether the task had a single replica and was drawn for a spot check. */
  readonly isSpotChecked: boolean
  /** Whether an audit or a spot check contradicted the earlier answers. */
  readonly hasFailedAudit: boolean
  /** Whether the requester's machine could not compute the task. */
  readonly hasRefereeFailed: boolean
  /** The error code of that run, if the task itself failed. */
  readonly refereeFailure?: string
  /** Whether the task was recomputed after a node was caught cheating. */
  readonly isRecomputed: boolean
  /** Whether an accepted result was replaced by another. */
  readonly isCorrected: boolean
}

/** The fields of a lease that are kept after its result is accepted, so that the task can be reopened. */
export interface AcceptedVoteRecord {
  readonly id: LeaseId
  readonly node: NodeId
  readonly site?: NodeId
  readonly engine: EngineName | null
  readonly receipt: Digest | null
  readonly isResumed?: true
  readonly isAuditor?: true
}

export interface AgreedCheckpoint {
  /** Digest of the block that lists the checkpoint's chunks. */
  readonly index: Digest
  /** Fuel used up to the checkpoint, as a decimal string. */
  readonly fuel: string
  readonly cpuTime: Milliseconds
  readonly bytes: number
  /** The nodes that reported it or an earlier checkpoint of the task, or null if they are unknown. */
  readonly authors: readonly NodeId[] | null
}

export interface FailureRecord {
  readonly code: string
  readonly cpuTime?: Milliseconds
}

/** The initial values, which all tasks share. The journal omits them, so changing one needs a migration. */
const EMPTY_HISTORY: TaskHistory = {
  index: 0,
  leases: [],
  replicas: 0,
  stragglersUntil: null,
  cpuTime: null,
  reference: null,
  attempts: { losses: 0, pausedUntil: 0, tried: {}, misfits: {}, failures: null },
  checkpoints: { agreed: null, resumers: [] },
  review: {
    audit: 'undrawn',
    isSpotChecked: false,
    hasFailedAudit: false,
    hasRefereeFailed: false,
    isRecomputed: false,
    isCorrected: false,
  },
}
export const QUORUM_REPLICATION: Replication = { kind: 'quorum' }
export const NO_DISPUTE: DisputeState = { kind: 'none' }
const NEW_TASK: OpenTask = { ...toOpen(EMPTY_HISTORY, 0, null) }

export function createTask(index: number, wanted: number): OpenTask {
  return { ...NEW_TASK, index, wanted }
}

export function toOpen(task: TaskHistory, wanted: number, delivered: OpenTask['delivered']): OpenTask {
  return withHistory(task, {
    status: 'open',
    outcome: null,
    wanted,
    replication: QUORUM_REPLICATION,
    dispute: NO_DISPUTE,
    needsAuditor: false,
    stuckSince: null,
    delivered,
  })
}

export function toAccepted(task: OpenTask, outcome: AcceptedTask['outcome']): AcceptedTask {
  return withHistory(task, {
    status: 'accepted',
    outcome,
    soleLease: soleLeaseOf(task),
    agreed: {},
    witnesses: [],
  })
}

export function toUndecidable(task: OpenTask, reason: string): UndecidableTask {
  const outcome = { kind: 'undecidable', reason } as const
  return withHistory(task, { status: 'undecidable', outcome, isWithdrawn: task.delivered !== null })
}

function withHistory<const Fields extends object>(task: TaskHistory, fields: Fields): TaskHistory & Fields {
  const { index, leases, replicas, stragglersUntil, cpuTime, reference, attempts, checkpoints, review } = task
  const history = {
    index,
    leases,
    replicas,
    stragglersUntil,
    cpuTime,
    reference,
    attempts,
    checkpoints,
    review,
  }
  return Object.assign(history, fields)
}

/** Returns the value that the journal stores for a task. Parts that still have their initial value are undefined. */
export function toStoredTask(task: TaskRecord): object {
  const stored: Record<string, unknown> = { ...task }
  for (const part of ['attempts', 'checkpoints', 'review'] as const)
    if (task[part] === EMPTY_HISTORY[part]) stored[part] = undefined
  return stored
}

export function fromStoredTask(stored: object): TaskRecord {
  return withHistory(EMPTY_HISTORY, stored) as TaskRecord
}

/** The lease of the trusted node that computes or computed the task alone, or null. */
export function soleLeaseOf(task: TaskRecord | undefined): LeaseId | null {
  if (task?.status === 'accepted') return task.soleLease
  return task?.status === 'open' && task.replication.kind === 'single' ? task.replication.lease : null
}

/** The two leases of the task's running dispute, or null. */
export function disputingLeasesOf(task: TaskRecord | undefined): DisputingLeasePair | null {
  return task?.status === 'open' && task.dispute.kind === 'running' ? task.dispute.leases : null
}

import type { AdmissionMode } from '@askee/compute-protocol/admission'
import type { EnginePolicy } from '@askee/compute-protocol/engine-policy'
import type { ProtocolFeature } from '@askee/compute-protocol/features'
import type { CampaignId, Digest, LeaseId, Milliseconds, NodeId, Timestamp } from '@askee/core'
import type { ReadonlyLeaseTable } from './lease-table.ts'
import type { TaskRecord } from './task.ts'
import type {
  AdaptiveSettings,
  CheckerVerdict,
  EngineName,
  RefereeSettings,
  RefereeState,
  VerificationPlan,
  Vote,
} from './types.ts'

/**
 * The coordinator's state for one campaign. Each part is plain JSON data, with fuel as decimal strings. Events change the state
 * in place, because copying it would be too slow. The journaled parts are read-only everywhere but in `updates.ts`.
 */
export interface CoordinatorState {
  readonly config: CoordinatorConfig
  /** Derived from `config` by its verification policy. */
  readonly plan: VerificationPlan
  readonly phase: 'running' | 'finished' | 'expired' | 'cancelled'
  /** The requester's reason for cancelling; absent unless cancelled. */
  readonly cancelled?: string
  readonly tasks: readonly TaskRecord[]
  /** Unsettled leases. */
  readonly leases: ReadonlyLeaseTable<LeaseRecord>
  readonly nodes: Readonly<Record<NodeId, NodeRecord>>
  /** The ids of `nodes`, divided by `NodeRecord.present`. These indexes are not journaled. */
  readonly present: ReadonlySet<NodeId>
  readonly absent: ReadonlySet<NodeId>
  /** Tasks below this index have been assigned at least once. */
  readonly nextFresh: number
  /** Assigned tasks that need more replicas, oldest first. */
  readonly retry: Set<number>
  /** Indices of the tasks that are assigned but undecided, so that the periodic timeout check need not visit all tasks. */
  readonly active: Record<string, true>
  /** Number of undecided tasks. */
  readonly open: number
  /** When a node last joined the campaign, or 0. */
  readonly poolChangedAt: Timestamp
  /** The time since which none of the registered nodes has been eligible for the unassigned tasks. */
  readonly stuckSince: Timestamp | null
  /** Set once the checker has passed a result, which shows that the checker itself works. */
  readonly isCheckerProven?: true
  /** How long the latest accepted answers took from their start, by the requester's clock. Absent until there is one. */
  readonly turnarounds?: readonly Milliseconds[]
  /** When a task last advanced; missing unless the campaign has a `stallTimeout`. */
  readonly advancedAt?: Timestamp
  /** Moving average of the CPU time of accepted tasks, which sizes the buffers. Absent until a node has reported one. */
  readonly taskTime?: Milliseconds
  /** The end of the time that nodes get to reconnect after the requester's last sleep or restart. */
  readonly reconnectUntil?: Timestamp
  /** Set while the campaign assigns nothing and cannot stall. Running tasks finish. */
  readonly isHeld?: true
  /** Orders the campaigns of one requester, highest first. Default 0. */
  readonly priority?: number
  /** Replaces the submitted settings in `config`, if the researcher has lowered them. */
  readonly lowered?: Pick<CoordinatorConfig, 'f' | 'engines'>
  readonly losses?: WorkLosses
  /** Unused unless the campaign has a referee. */
  readonly referee: RefereeState
  readonly accusations: readonly AccusationRecord[]
  /** The fuel credited to each node, as a decimal string. */
  readonly credit: Readonly<Record<NodeId, string>>
  /** Each node's latest results that other nodes confirmed, oldest first (see `provisional.ts`). */
  readonly confirmed: Readonly<Record<NodeId, readonly ResultSortKey[]>>
  /** Settlements not yet delivered to their workers. */
  readonly unsettled: Readonly<Record<LeaseId, SettlementRecord>>
}

/** Work that a campaign had to repeat, and checkpoints that it could not download. */
interface WorkLosses {
  readonly replicas: number
  /** The lost replicas' CPU time beyond their tasks' agreed checkpoints. */
  readonly cpuTime: Milliseconds
  readonly checkpoints: number
  /** The error code of the last failed download. */
  readonly checkpointCode?: string
}

export interface CoordinatorConfig {
  readonly campaign: CampaignId
  readonly f: number
  readonly count: number
  readonly deadline: Timestamp
  /** The campaign also expires when no task advances for this long. */
  readonly stallTimeout?: Milliseconds
  readonly minReputation: number
  readonly wallTime: Milliseconds
  /** Which engines must agree on a result. Default `any`. */
  readonly engines?: EnginePolicy
  /** The name of the verification policy (`policies/index.ts`). By default it follows from `check`, `audited` and `adaptive`. */
  readonly assurance?: string
  /** The settings of the policy `adaptive`. */
  readonly adaptive?: AdaptiveSettings
  /** Short for `assurance: 'audited'`. */
  readonly audited?: true
  /** The referee's settings. Absent if a checker or the majority decides. */
  readonly referee?: RefereeSettings
  /** If set, a node gets work only after it has signed a statement that it runs this version or a later one, in a sandbox. */
  readonly minVersion?: string
  /** Digest of the checker module that verifies each result locally; absent if votes decide. */
  readonly check?: Digest
  /** Set if differing results can be disputed by comparing execution traces. Absent if the module does not support traces. */
  readonly disputes?: true
  readonly policy: CoordinatorPolicy
  /** Who may take part, if the job has a setting of its own. The coordinator only stores it. */
  readonly admission?: AdmissionMode
  /** The initial priority. */
  readonly priority?: number
  /** Labels for the queue view, which the coordinator only stores. */
  readonly job?: { readonly name?: string; readonly program?: string; readonly outputDir?: string }
}

/** Timeouts and limits for scheduling. Times are in milliseconds. */
export interface CoordinatorPolicy {
  /** Extra time added to each lease for fetching, queueing and network delays. */
  readonly leaseSlack: Milliseconds
  /** Minimum time to wait for the remaining replicas once f+1 have committed. */
  readonly stragglerFloor: Milliseconds
  /** Time to wait for the remaining replicas, as a multiple of the time that the slowest committed replica took. */
  readonly stragglerFactor: number
  /** A reveal that has not arrived within this time, including its outputs, counts as withheld. */
  readonly revealTimeout: Milliseconds
  /** How long to wait for more nodes to join while fewer than 2f+1 are available. Each node that joins restarts the wait. */
  readonly poolSettle: Milliseconds
  /** A task's new replicas are delayed with exponential backoff once it has failed `lossFactor` × (2f+1) times. */
  readonly lossFactor: number
  /** A task is undecidable after `voteFactor` × (2f+1) votes without a decision. */
  readonly voteFactor: number
  /** A node's backoff after its first lost lease. It doubles with each consecutive loss, up to `backoffCap`. */
  readonly backoffBase: Milliseconds
  readonly backoffCap: Milliseconds
  /** Back-off of a node that reported being busy. */
  readonly busyBackoff: Milliseconds
  /** How many more leases than it has slots a new node may hold. */
  readonly prefetch: number
  /** A commitment within this time of the assignment grows the node's lease window. */
  readonly quickTurnaround: Milliseconds
  /** A commitment that takes longer than this after the assignment shrinks the node's lease window. */
  readonly slowTurnaround: Milliseconds
  /** How long a task that failed on every volunteer waits for a new volunteer. */
  readonly failureGrace: Milliseconds
  /**
   * Replaces `failureGrace` if another volunteer is likely to succeed: the task exceeded only volunteers' own limits, or one
   * volunteer has already completed it.
   */
  readonly misfitGrace: Milliseconds
  /** Replaces `failureGrace` while a volunteer that has not failed at the task is offline or paused. */
  readonly absenceGrace: Milliseconds
}

export const DEFAULT_COORDINATOR_POLICY: CoordinatorPolicy = {
  leaseSlack: 30_000,
  stragglerFloor: 2000,
  stragglerFactor: 3,
  revealTimeout: 60_000,
  poolSettle: 2000,
  lossFactor: 8,
  voteFactor: 3,
  backoffBase: 1000,
  backoffCap: 60_000,
  busyBackoff: 500,
  prefetch: 1,
  quickTurnaround: 300,
  slowTurnaround: 1500,
  failureGrace: 15_000,
  misfitGrace: 300_000,
  absenceGrace: 12 * 3_600_000,
}

/** Why a task is undecidable when its campaign has expired. A description of missing volunteers may be appended to this text. */
export const DEADLINE_PASSED_REASON = 'the deadline passed'
/** Why a task is undecidable when its campaign was cancelled. The requester's own reason is appended. */
export const CANCELLED_REASON = 'cancelled by its requester'

/** A lease is `live` until its worker commits to a result, and `asked` once the worker has been asked to reveal it. */
type LeaseStage = 'live' | 'committed' | 'asked' | 'revealed'

export interface LeaseRecord {
  readonly id: LeaseId
  readonly task: number
  readonly node: NodeId
  /** The engine that the node reported when the lease was assigned. */
  readonly engine: EngineName | null
  /** The node's site, which must be known for longer than a short-lived node's record is kept. */
  readonly site?: NodeId
  /** Id of the consent under which the lease was assigned. The receipt must name the same consent. */
  readonly consent: string
  readonly issued: Timestamp
  readonly stage: LeaseStage
  /** Set while the node is unreachable. Another node gets the task, but this result counts if its node returns in time. */
  readonly away?: true
  /** For an away lease, the time before which no replacement is assigned. */
  readonly awaitedUntil?: Timestamp
  /** For an away lease of a node with a buffer, the time from which an idle node may replace it despite `awaitedUntil`. */
  readonly replaceableAt?: Timestamp
  /** When a node with a buffer returned with this lease. Removed once the task was checked for surplus replicas. */
  readonly returnedAt?: Timestamp
  /** Set while the lease waits for a slot on a node with the feature `work-buffer`. */
  readonly isWaiting?: true
  /** When a lease that had waited got its slot. */
  readonly startedAt?: Timestamp
  /** When the node was asked to hand the lease back. */
  readonly recalledAt?: Timestamp
  /** Set once the lease is late and has a backup. It no longer counts as a replica, but its result would. */
  readonly isReplaced?: true
  /** Set if the node was chosen at random. An idle node cannot take the lease over, because liars are always idle. */
  readonly isDrawn?: true
  /** Set if the lease is away because its task is frozen while a person uses the machine. */
  readonly frozen?: true
  /** The node's last progress report. Absent for short tasks. */
  readonly progress?: {
    readonly cpuTime: Milliseconds
    /** Fuel used so far, as a decimal string. */
    readonly fuel: string
    /** CPU time used under this lease: the sum of all increases in the reported `cpuTime`. */
    readonly spent: Milliseconds
    /** When the first and the latest report arrived. */
    readonly since: Timestamp
    readonly at: Timestamp
  }
  /** The commitment and the digest of the signed document that holds it. */
  readonly commitment: { readonly hash: Digest; readonly document: Digest } | null
  readonly committedAt: Timestamp
  readonly askedAt: Timestamp
  readonly vote: Vote | null
  /** The checker's verdict, with an explanation if the verdict is `none`. Absent until the result is checked. */
  readonly check?: { readonly verdict: CheckerVerdict; readonly remark: string }
  /** Digest of the signed document that contains the lease's receipt. */
  readonly receipt: Digest | null
  /** Set if the node was offered a checkpoint made by other nodes, and reports that it resumed from it. */
  readonly isResumed?: true
  /** Set if the node is an auditor: it was picked at random after others had answered, and computes the task from the start. */
  readonly isAuditor?: true
  /** Set if the lease is no vote, and only tests its node (see `probes.ts` and `repetitions.ts`). */
  readonly isProbe?: true
  /** Set once the node was given a probe because of this vote. */
  readonly hasCausedProbe?: true
  /** The lease under which the node was asked to compute this result again, and whether it got the same one. */
  readonly repetition?: LeaseId
  readonly isReproduced?: true
  /** Set if the lease was restored when its task was reopened. The node has already received credit and discarded the result. */
  readonly isSettled?: true
}

/** The fields that order a node's results in time. */
export type ResultSortKey = Pick<LeaseRecord, 'committedAt' | 'issued' | 'task'>

export interface NodeRecord {
  readonly id: NodeId
  readonly consent: string
  readonly consentExpires: Timestamp
  /** The node's operator, who granted the consent. */
  readonly operator: NodeId
  /** The cluster that the node is borrowed from. */
  readonly site?: NodeId
  /** The site's machine on which the node runs, by its own report. */
  readonly host?: string
  readonly reputation: number
  /** The engine that the node reports, if any. */
  readonly engine: EngineName | null
  /** Protocol features that the node supports; absent if there are none. */
  readonly features?: readonly ProtocolFeature[]
  readonly slots: number
  /** Maximum number of uncommitted leases that the node accepts. */
  readonly queue: number
  readonly present: boolean
  readonly accused: boolean
  /** Set if a fraud proof shows that the node cheated in this campaign. */
  readonly isProven?: true
  /** Set if the node may have lied, but there is no proof. Its results need an auditor. */
  readonly isDoubted?: true
  readonly hasPassedProbe?: true
  /** Set while the node is the researcher's own, if the campaign lets such nodes work alone. */
  readonly isOwn?: true
  /** How many results of an own node have matched another computation. */
  readonly comparisons?: number
  /** The last task that the node answered while on probation. */
  readonly lastProbe?: number
  /** Set while a zone notice names the node. */
  readonly isWatched?: true
  /** Set once a result of the watched node has been drawn for an extra audit. */
  readonly hasExtraAudit?: true
  /** Set while the node is on probation: after a repair, or while a followed requester's notice names it. */
  readonly isReadmitted?: true
  /**
   * The node's record: its credited results since others last completed a task that it failed at or was late with.
   * Absent until either has happened.
   */
  readonly verified?: number
  /** Set while the requester trusts the node because of its results in all campaigns. */
  readonly isTrusted?: true
  /** The most fuel per millisecond, from assignment to commitment, among the node's accepted results. */
  readonly speed?: number
  /** Set once a task was completed that the node had reported as failing. Its further reports establish nothing. */
  readonly hasRefutedFailure?: true
  /** Earlier identities of the same member. */
  readonly predecessors?: readonly NodeId[]
  /** Set while the node is excluded for misbehavior outside this campaign. */
  readonly isStopped?: true
  /** Set while the node lags: it is still computing a task that other nodes have decided. It gets no new work meanwhile. */
  readonly isBehind?: true
  /**
   * How many unreplicated results the node has returned. The count restarts whenever any trusted node is caught cheating.
   * Tracked only in campaigns with a referee.
   */
  readonly singles?: number
  /** The highest value of `singles` at which a spot check was drawn. */
  readonly lastCheckedSingle?: number
  /** Set if the node failed to reveal a result, or to respond to a dispute, in this campaign. */
  readonly isSecretive?: true
  /** Number of assigned, uncommitted leases. */
  readonly inFlight: number
  /** Current limit on `inFlight`, apart from the buffer. */
  readonly window: number
  /** Absent unless the node has a buffer (see `buffers.ts`). It falls when the node refuses or fails, and grows with each result. */
  readonly bufferLimit?: number
  /** Number of leases that the node has lost since its last commitment. */
  readonly strikes: number
  readonly backoffUntil: Timestamp
  /** When a transfer from or to the node was last known to advance. */
  readonly transferredAt?: Timestamp
  /** How often the node has handed leases back unasked since it last revealed a result. */
  readonly refusals?: number
  /** Set if the node's consent allows too little disk space for the last task that it tried. */
  readonly cramped?: true
  /** Set if the node is absent because its owner or its rules paused it. */
  readonly paused?: true
  /** Set if the node is absent because its consent has ended. */
  readonly unconsented?: true
  /** Set if the node is absent because the campaign no longer admits it. */
  readonly isExpelled?: true
}

export interface AccusationRecord {
  readonly node: NodeId
  readonly task: number
  readonly lease: LeaseId
  readonly offence: 'wrong-result' | 'broken-commitment'
  /** Digests of the evidence: the node's commitment and receipts, and the receipts of the nodes that outvoted it. */
  readonly evidence: readonly Digest[]
  /** Digest of a publicly verifiable fraud proof; absent if there is none. */
  readonly proof?: Digest
  /** Set if the referee computed the task and got a different result from the accused node's. */
  readonly refereed?: true
}

export interface SettlementRecord {
  readonly node: NodeId
  readonly outcome: 'accepted' | 'rejected' | 'cancelled'
  /** The credited fuel, as a decimal string. */
  readonly credit: string
  /** Digest of the signed document that contains the lease's receipt. */
  readonly receipt: Digest | null
}

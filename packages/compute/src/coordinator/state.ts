import type { CampaignId, Digest, LeaseId, Milliseconds, NodeId, Timestamp } from '@askee/core'
import type { EnginePolicy } from '../protocol/engine-policy.ts'
import type { ProtocolFeature } from '../protocol/features.ts'
import type { LegacyCheckpointRef } from '../protocol/messages.ts'
import { LeaseTable } from './lease-table.ts'
import type {
  AdaptivePolicy,
  CheckerVerdict,
  DisputingLeasePair,
  EngineName,
  RefereePolicy,
  RefereeResult,
  RefereeState,
  Vote,
} from './types.ts'

/**
 * The coordinator's state for one campaign. Each part is plain JSON data, with fuel as decimal strings. Events mutate the state
 * in place, because copying it would be too slow. The changed parts are then written to the journal (`records.ts`).
 */
export interface CoordinatorState {
  readonly config: CoordinatorConfig
  phase: 'running' | 'finished' | 'expired' | 'cancelled'
  /** The requester's reason for cancelling; absent unless cancelled. */
  cancelled?: string
  readonly tasks: TaskRecord[]
  /** Unsettled leases. */
  readonly leases: LeaseTable<LeaseRecord>
  readonly nodes: Record<NodeId, NodeRecord>
  /** The ids of `nodes`, divided by `NodeRecord.present`. These indexes are not journaled. */
  readonly present: Set<NodeId>
  readonly absent: Set<NodeId>
  /** Tasks below this index have been assigned at least once. */
  nextFresh: number
  /** Assigned tasks that need more replicas, oldest first. */
  readonly retry: Set<number>
  /** Indices of the tasks that are assigned but undecided, so that the periodic timeout check need not visit all tasks. */
  readonly active: Record<string, true>
  /** Number of undecided tasks. */
  open: number
  /** When a node last joined the campaign, or 0. */
  poolChangedAt: Timestamp
  /** The time since which none of the registered nodes has been eligible for the unassigned tasks. */
  stuckSince: Timestamp | null
  /** Set once the checker has passed a result, which shows that the checker itself works. */
  isCheckerProven?: true
  /** The longest time that a node or the referee took to produce an accepted result. Set only with a checker or a referee. */
  slowestRight?: Milliseconds
  /** When a task last advanced; missing unless the campaign has a `stallTimeout`. */
  advancedAt?: Timestamp
  /** Unused unless the campaign has a referee. */
  readonly referee: RefereeState
  readonly accusations: AccusationRecord[]
  /** The fuel credited to each node, as a decimal string. */
  readonly credit: Record<NodeId, string>
  /** Each node's latest results that other nodes confirmed, oldest first (see `provisional.ts`). */
  readonly confirmed: Record<NodeId, readonly ResultSortKey[]>
  /** Settlements not yet delivered to their workers. */
  readonly unsettled: Record<LeaseId, SettlementRecord>
}

export interface CoordinatorConfig {
  readonly campaign: CampaignId
  readonly f: number
  readonly count: number
  readonly deadline: Timestamp
  /** The campaign also expires when no task advances for this long. */
  readonly stallTimeout?: Milliseconds
  /** The terms of an extended manifest without its extension, for nodes that lack the feature `long-tasks`. */
  readonly base?: {
    readonly deadline: Timestamp
    /** Whether the manifest without its extension allows less memory than the module declares. */
    readonly hasLessMemory: boolean
  }
  readonly minReputation: number
  readonly wallTime: Milliseconds
  /** Which engines must agree on a result. Absent in journals of older versions, where any engine counts. */
  readonly engines?: EnginePolicy
  /** Set if a trusted node may compute a task alone. */
  readonly adaptive?: AdaptivePolicy
  /** Set if each task gets f+1 replicas. Without this or `adaptive`, each gets 2f+1. */
  readonly audited?: true
  /** The referee's settings. Absent if a checker or the majority decides, as in all campaigns of earlier versions. */
  readonly referee?: RefereePolicy
  /** If set, a node gets work only after it has signed a statement that it runs tasks in a sandbox. */
  readonly claims?: true
  /** Digest of the checker module that verifies each result locally; absent if votes decide. */
  readonly check?: Digest
  /** Set if differing results can be disputed by comparing execution traces. Absent if the module does not support traces. */
  readonly disputes?: true
  readonly policy: CoordinatorPolicy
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
  /** How long a task that failed on every volunteer waits for a new volunteer. Absent in journals of older versions. */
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

export interface TaskRecord {
  /** Leases not yet judged or lost. */
  leases: LeaseId[]
  /** Number of leases assigned so far. */
  replicas: number
  /** Number of leases lost through their nodes' own fault. */
  losses: number
  /** No replica is assigned before this time, because too many nodes failed. */
  pausedUntil: Timestamp
  /** Number of distinct nodes that should vote. */
  wanted: number
  /** Each node's failure count for this task and the end of its backoff. */
  tried: Record<NodeId, { readonly failures: number; readonly until: Timestamp }>
  /** Nodes whose consent allows too little disk, memory or time for this task. Each maps to the id of that consent. */
  misfits?: Record<NodeId, string>
  /** The time at which the task stops waiting for slow replicas. */
  stragglersUntil: Timestamp | null
  /** The time since which no node has been eligible for the task. */
  stuckSince: Timestamp | null
  outcome: TaskOutcome | null
  /** The two leases whose results are being disputed, or `over` once a dispute has ended without a conclusion. */
  dispute?: DisputingLeasePair | 'over'
  /** If one trusted node computes the task alone, that node's lease. The field stays set after the result is accepted. */
  single?: LeaseId
  /** The newest checkpoint from a node without the feature `long-tasks`. */
  checkpoint?: LegacyCheckpointRef
  /** The newest checkpoint that f+1 nodes agreed on and that the requester has downloaded. */
  agreedCheckpoint?: AgreedCheckpoint
  /** The last failure that each node reported. */
  failures?: Record<NodeId, FailureRecord>
  /** CPU time of the accepted result, if a node reported it. */
  cpuTime?: Milliseconds
  /** How many votes for the accepted result came from each engine; absent until a result is accepted. */
  agreed?: Readonly<Partial<Record<EngineName, number>>>
  /** `held` while the task's last replica is held back until another replica has a result; `released` afterwards. */
  lastReplica?: 'held' | 'released'
  /** Who audits the result, as chosen at random; absent until that choice is made. */
  audit?: 'referee' | 'volunteer' | 'none'
  /** Set if the task had a single replica and was drawn for a spot check. */
  isSpotChecked?: true
  /** Set if an audit or a spot check contradicted the earlier answers. */
  hasFailedAudit?: true
  /** Set while the task needs a result from an auditor, a node chosen at random. */
  needsAuditor?: true
  reference?: RefereeResult
  /** The nodes that were offered the task's checkpoint. Tracked only in campaigns with a referee. */
  resumers?: readonly NodeId[]
  /** Set if the requester's machine could not compute the task. */
  hasRefereeFailed?: true
  /** The nodes that voted for the accepted result. Not recorded if the referee ran the task, because its result is certain. */
  witnesses?: readonly AcceptedVoteRecord[]
  /** The result that was accepted before the task was reopened, and how many nodes had voted for it. */
  delivered?: { readonly vote: Vote; readonly witnesses: number }
  /** Set if the task was recomputed after a node was caught cheating. */
  isRecomputed?: true
  /** Set if an accepted result was replaced by another. */
  isCorrected?: true
}

/** The fields of a lease that are kept after its result is accepted, so that the task can be reopened. */
export type AcceptedVoteRecord = Pick<
  LeaseRecord,
  'id' | 'node' | 'engine' | 'receipt' | 'isResumed' | 'isAuditor'
>

export interface AgreedCheckpoint {
  /** Digest of the block that lists the checkpoint's chunks. */
  readonly index: Digest
  /** Fuel used up to the checkpoint, as a decimal string. */
  readonly fuel: string
  readonly cpuTime: Milliseconds
  readonly bytes: number
}

export interface FailureRecord {
  readonly code: string
  readonly cpuTime?: Milliseconds
}

export type TaskOutcome =
  | {
      readonly kind: 'accepted'
      readonly vote: Vote
      readonly receipts: readonly Digest[]
      /** Set if the checker passed the result; absent if equal votes decided. */
      readonly checked?: true
      /** Set if the results differed and a majority decided, because the referee could not run the task. */
      readonly contested?: true
    }
  | { readonly kind: 'undecidable'; readonly reason: string }

/** Why a task is undecidable when its campaign has expired. A description of missing volunteers may be appended to this text. */
export const DEADLINE_PASSED_REASON = 'the deadline passed'

/** A lease is `live` until its worker commits to a result, and `asked` once the worker has been asked to reveal it. */
type LeaseStage = 'live' | 'committed' | 'asked' | 'revealed'

export interface LeaseRecord {
  readonly id: LeaseId
  readonly task: number
  readonly node: NodeId
  /** The engine that the node reported when the lease was assigned. */
  readonly engine: EngineName | null
  /** Id of the consent under which the lease was assigned. The receipt must name the same consent. */
  readonly consent: string
  readonly issued: Timestamp
  stage: LeaseStage
  /** Set while the node is unreachable. Another node gets the task, but this result counts if its node returns in time. */
  away?: true
  /** For an away lease, the time before which no replacement is assigned. */
  awaitedUntil?: Timestamp
  /** Set if the lease is away because its task is frozen while a person uses the machine. */
  frozen?: true
  /** The node's last progress report. Absent for short tasks, and for nodes whose Askee version sends no such reports. */
  progress?: {
    readonly cpuTime: Milliseconds
    /** Fuel used so far, as a decimal string. */
    readonly fuel: string
    /** CPU time used under this lease: the sum of all increases in the reported `cpuTime`. */
    readonly spent: Milliseconds
  }
  /** The commitment and the digest of the signed document that holds it. */
  commitment: { readonly hash: Digest; readonly document: Digest } | null
  committedAt: Timestamp
  askedAt: Timestamp
  vote: Vote | null
  /** The checker's verdict, with an explanation if the verdict is `none`. Absent until the result is checked. */
  check?: { readonly verdict: CheckerVerdict; readonly remark: string }
  /** Digest of the signed document that contains the lease's receipt. */
  receipt: Digest | null
  /** Set if the node was offered a checkpoint made by other nodes, and reports that it resumed from it. */
  isResumed?: true
  /** Set if the node is an auditor: it was picked at random after others had answered, and computes the task from the start. */
  isAuditor?: true
  /** Set if the task is already decided, and the lease only tests its node (see `probes.ts`). */
  isProbe?: true
  /** Set once the node was given a probe because of this vote. */
  hasCausedProbe?: true
  /** Set if the lease was restored when its task was reopened. The node has already received credit and discarded the result. */
  isSettled?: true
}

/** The fields that order a node's results in time. */
export type ResultSortKey = Pick<LeaseRecord, 'committedAt' | 'issued' | 'task'>

export interface NodeRecord {
  readonly id: NodeId
  consent: string
  consentExpires: Timestamp
  /** The node's operator, who granted the consent. */
  operator: NodeId
  reputation: number
  /** The engine that the node reports; null in older journals. */
  engine: EngineName | null
  /** Protocol features that the node supports; absent if there are none. */
  features?: readonly ProtocolFeature[]
  slots: number
  /** Maximum number of uncommitted leases that the node accepts. */
  queue: number
  present: boolean
  accused: boolean
  /** Set if a fraud proof shows that the node cheated in this campaign. */
  isProven?: true
  /** Set if the node was the only one to contradict f+1 wrong results for a task, and the referee confirmed its result. */
  isCleared?: true
  /** Set if the node may have lied, but there is no proof. Its results need an auditor. */
  isDoubted?: true
  hasPassedProbe?: true
  /** Set while the node is excluded for misbehavior outside this campaign. Tracked only with a referee. */
  isStopped?: true
  /** Set while the node lags: it is still computing a task that other nodes have decided. It gets no new work meanwhile. */
  isBehind?: true
  /**
   * How many unreplicated results the node has returned. The count restarts whenever any trusted node is caught cheating.
   * Tracked only in campaigns with a referee.
   */
  singles?: number
  /** Set if the node failed to reveal a result, or to respond to a dispute, in this adaptive campaign. */
  isSecretive?: true
  /** Number of assigned, uncommitted leases. */
  inFlight: number
  /** Current limit on `inFlight`. */
  window: number
  /** Number of leases that the node has lost since its last commitment. */
  strikes: number
  backoffUntil: Timestamp
  /** Set if the node's consent allows too little disk space for the last task that it tried. */
  cramped?: true
  /** Set if the node is absent because its owner or its rules paused it. */
  paused?: true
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

export function initialCoordinatorState(config: CoordinatorConfig): CoordinatorState {
  // Two engines need two nodes, even with f = 0.
  const voters = config.adaptive === undefined && !config.audited ? 2 * config.f + 1 : config.f + 1
  const replicas = config.check === undefined ? voters : 1
  const wanted = Math.max(replicas, config.engines === 'diverse' ? 2 : 1)
  return {
    config,
    phase: 'running',
    tasks: Array.from({ length: config.count }, () => ({
      leases: [],
      replicas: 0,
      losses: 0,
      pausedUntil: 0,
      wanted,
      tried: {},
      stragglersUntil: null,
      stuckSince: null,
      outcome: null,
    })),
    leases: new LeaseTable(),
    nodes: {},
    present: new Set(),
    absent: new Set(),
    nextFresh: 0,
    retry: new Set(),
    active: {},
    open: config.count,
    poolChangedAt: 0,
    stuckSince: null,
    referee: { computed: 0, cpuTime: 0, answers: 0, volunteerAudits: 0 },
    accusations: [],
    credit: {},
    confirmed: {},
    unsettled: {},
  }
}

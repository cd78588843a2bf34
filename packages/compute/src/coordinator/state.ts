import type { CampaignId, Digest, LeaseId, Milliseconds, NodeId, Timestamp } from '@askee/core'
import type { EnginePolicy } from '../protocol/engine-policy.ts'
import type { Feature } from '../protocol/features.ts'
import type { SavedProgress } from '../protocol/messages.ts'
import type {
  AdaptivePolicy,
  CheckVerdict,
  Disputants,
  EngineName,
  RefereePolicy,
  RefereeState,
  Reference,
  Vote,
} from './types.ts'

/**
 * The coordinator's state for one campaign. Each part is plain JSON data (fuel as decimal text). `step` mutates it,
 * because a copy per event would cost more than the work itself, and reports the changed parts for the journal to write
 * (`records.ts`).
 */
export interface CoordinatorState {
  readonly config: CoordinatorConfig
  phase: 'running' | 'finished' | 'expired' | 'cancelled'
  /** The requester's reason for cancelling; absent unless cancelled. */
  cancelled?: string
  readonly tasks: TaskRecord[]
  /** Unsettled leases. A map, because each step iterates over thousands. */
  readonly leases: Map<LeaseId, LeaseRecord>
  readonly nodes: Record<NodeId, NodeRecord>
  /** Tasks below this index have been assigned at least once. */
  nextFresh: number
  /** Assigned tasks that need more replicas, oldest first. */
  retry: number[]
  /** Indices of assigned, undecided tasks, so that sweeps need not visit all tasks. */
  readonly active: Record<string, true>
  /** Number of undecided tasks. */
  open: number
  /** When the pool last gained a node, or 0. */
  poolChangedAt: Timestamp
  /** Since when unassigned tasks have had no eligible node, although nodes had registered. */
  stuckSince: Timestamp | null
  /** Set once the checker has passed a result, which shows that it works. */
  isCheckerProven?: true
  /** The longest turnaround of an accepted result, with a checker or a referee; absent before the first. */
  slowestRight?: Milliseconds
  /** When a task last advanced; missing unless the campaign has a `stallTimeout`. */
  advancedAt?: Timestamp
  /** Unused unless the campaign has a referee. */
  readonly referee: RefereeState
  readonly accusations: AccusationRecord[]
  /** Decimal fuel by node. */
  readonly credit: Record<NodeId, string>
  /** Each node's latest results that other nodes confirmed, oldest first (see `provisional.ts`). */
  readonly confirmed: Record<NodeId, readonly ResultOrder[]>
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
  /** Present if the campaign has an extension: what applies instead to nodes without the feature `long-tasks`. */
  readonly base?: {
    readonly deadline: Timestamp
    /** Whether they give the module less memory than it declares. */
    readonly hasLessMemory: boolean
  }
  readonly minReputation: number
  readonly wallTime: Milliseconds
  /** Absent in older journals, where it means `any`. */
  readonly engines?: EnginePolicy
  /** Set if a trusted node may compute a task alone. */
  readonly adaptive?: AdaptivePolicy
  /** Set if f+1 nodes get each task. Without this or `adaptive`, 2f+1 do. */
  readonly audited?: true
  /** Absent if a checker or the majority decides, as in all campaigns of earlier versions. */
  readonly referee?: RefereePolicy
  /** If set, only nodes with a signed claim that they sandbox tasks get work. */
  readonly claims?: true
  /** Digest of the checker module that verifies each result locally; absent if votes decide. */
  readonly check?: Digest
  /** If set, two different results can be bisected. Absent if the module cannot be traced. */
  readonly disputes?: true
  readonly policy: CoordinatorPolicy
}

/** Timeouts and limits for scheduling. Times are in milliseconds. */
export interface CoordinatorPolicy {
  /** Added to a lease's computed length: fetching, queueing, a slow network. */
  readonly leaseSlack: Milliseconds
  /** Minimum wait for stragglers once f+1 replicas have committed. */
  readonly stragglerFloor: Milliseconds
  /** The wait for stragglers, as a multiple of the slowest committed replica's turnaround. */
  readonly stragglerFactor: number
  /** A reveal that has not arrived within this time, including its outputs, counts as withheld. */
  readonly revealTimeout: Milliseconds
  /** With a small pool, how long it must be unchanged before tasks start on fewer than 2f+1 nodes. */
  readonly poolSettle: Milliseconds
  /** After this multiple of 2f+1 failures, a task backs off exponentially between replicas. */
  readonly lossFactor: number
  /** After this multiple of 2f+1 votes without a decision, a task is undecidable. */
  readonly voteFactor: number
  /** Back-off of a node after its n-th loss in a row: base times 2^(n-1), at most the cap. */
  readonly backoffBase: Milliseconds
  readonly backoffCap: Milliseconds
  /** Back-off of a node that reported being busy. */
  readonly busyBackoff: Milliseconds
  /** Leases beyond its slots that a node gets before it is known to be quick. */
  readonly prefetch: number
  /** A commitment within this time of the assignment grows the node's lease window. */
  readonly quickTurnaround: Milliseconds
  /** A commitment later than this shrinks the window. */
  readonly slowTurnaround: Milliseconds
  /** How long a task that failed on every volunteer waits for a new one. Missing in older journals, like the next two. */
  readonly failureGrace: Milliseconds
  /** The wait instead if the task only exceeded the volunteers' own limits, or some volunteer completed it. */
  readonly misfitGrace: Milliseconds
  /** The wait instead while a volunteer that has not failed at the task is offline or paused. */
  readonly absenceGrace: Milliseconds
}

export const DEFAULT_POLICY: CoordinatorPolicy = {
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
  /** Nodes whose consent rules this task out, each with the id of that consent. */
  misfits?: Record<NodeId, string>
  /** When stragglers are no longer waited for. */
  stragglersUntil: Timestamp | null
  /** Since when no node has been eligible for the task. */
  stuckSince: Timestamp | null
  outcome: TaskOutcome | null
  /** The leases in an ongoing dispute, or `over` after an inconclusive one. */
  dispute?: Disputants | 'over'
  /** The only lease of an unreplicated task, kept after acceptance; absent if f+1 votes decide. */
  single?: LeaseId
  /** The newest checkpoint from a node without the feature `long-tasks`. */
  checkpoint?: SavedProgress
  /** The newest checkpoint that f+1 nodes agreed on and that the requester has downloaded. */
  agreedCheckpoint?: AgreedCheckpoint
  /** The last failure that each node reported. */
  failures?: Record<NodeId, FailureRecord>
  /** CPU time of the accepted result, if a node reported it. */
  cpuTime?: Milliseconds
  /** How many votes for the accepted result came from each engine; missing while there is none. */
  agreed?: Readonly<Partial<Record<EngineName, number>>>
  /** `held`: the last replica is assigned only after another has answered. `released`: that has happened. */
  lastReplica?: 'held' | 'released'
  /** Who was drawn to audit the result; absent before the draw. */
  audit?: 'referee' | 'volunteer' | 'none'
  /** Set if the task had a single replica and was drawn for a spot check. */
  isSpotChecked?: true
  /** Set while the task needs the answer of a node that is drawn at random. */
  needsAuditor?: true
  reference?: Reference
  /** With a referee: the nodes that were offered the task's checkpoint. */
  resumers?: readonly NodeId[]
  /** Set if the requester's machine could not compute the task. */
  hasRefereeFailed?: true
  /** The nodes that gave the accepted result, unless the referee computed it. */
  witnesses?: readonly Witness[]
  /** The result that was accepted before the task was reopened, and its number of witnesses. */
  delivered?: { readonly vote: Vote; readonly witnesses: number }
  /** Set if the task was computed again after a lie. */
  isRecomputed?: true
  /** Set if an accepted result was replaced by another. */
  isCorrected?: true
}

/** What is kept of a lease whose result was accepted, so that the task can be reopened. */
export type Witness = Pick<LeaseRecord, 'id' | 'node' | 'engine' | 'receipt' | 'isResumed' | 'isAuditor'>

export interface AgreedCheckpoint {
  /** Digest of the block that lists its chunks. */
  readonly index: Digest
  /** Decimal. */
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
      /** Set if a majority decided between different answers, because the referee could not. */
      readonly contested?: true
    }
  | { readonly kind: 'undecidable'; readonly reason: string }

/** The reason for a task that expired. A description of the volunteer shortage may follow it. */
export const DEADLINE_PASSED = 'the deadline passed'

type LeaseStage =
  /** Sent or held by the worker, nothing committed. */
  | 'live'
  | 'committed'
  /** Asked to reveal. */
  | 'asked'
  | 'revealed'

export interface LeaseRecord {
  readonly id: LeaseId
  readonly task: number
  readonly node: NodeId
  /** The engine that the node reported when the lease was assigned. */
  readonly engine: EngineName | null
  /** The consent that the assignment cites. The receipt must cite it too. */
  readonly consent: string
  readonly issued: Timestamp
  stage: LeaseStage
  /**
   * Set while the node is unreachable. The task needs another replica, but this one counts again if the node returns
   * before the decision.
   */
  away?: true
  /** While it is away: no replacement is assigned before this time. */
  awaitedUntil?: Timestamp
  /** While it is away: its task is frozen because a person uses the machine. */
  frozen?: true
  /** The node's last report; missing for short tasks and older nodes. */
  progress?: {
    readonly cpuTime: Milliseconds
    /** Decimal. */
    readonly fuel: string
    /** The sum of all increases of `cpuTime`. */
    readonly spent: Milliseconds
  }
  /** The commitment and the digest of the signed document that holds it. */
  commitment: { readonly hash: Digest; readonly document: Digest } | null
  committedAt: Timestamp
  askedAt: Timestamp
  vote: Vote | null
  /** The checker's verdict and, if it gave none, the reason; absent until checked. */
  check?: { readonly verdict: CheckVerdict; readonly remark: string }
  /** The signed document with its receipt. */
  receipt: Digest | null
  /** Set if the node was offered a checkpoint of other nodes, and says that it resumed from it. */
  isResumed?: true
  /** Set if the node was drawn at random to compute the task from its start, after others had answered. */
  isAuditor?: true
  /** Set on a witness of a reopened task. Its node has been credited and no longer holds the result. */
  isSettled?: true
}

/** The fields that order a node's results in time. */
export type ResultOrder = Pick<LeaseRecord, 'committedAt' | 'issued' | 'task'>

export interface NodeRecord {
  readonly id: NodeId
  consent: string
  consentExpires: Timestamp
  /** Who granted the consent: the operator of the node. */
  operator: NodeId
  reputation: number
  /** The engine that the node reports; null in older journals. */
  engine: EngineName | null
  /** Protocol features that the node supports; absent if there are none. */
  features?: readonly Feature[]
  slots: number
  /** Maximum number of uncommitted leases that the node accepts. */
  queue: number
  present: boolean
  accused: boolean
  /** Set if a fraud proof shows that the node cheated in this campaign. */
  isProven?: true
  /** Set if the node alone contradicted f+1 lies, and the referee confirmed its answer. */
  isCleared?: true
  /** Set if the node may have lied, but there is no proof. Its results need an auditor. */
  isDoubted?: true
  /** Set while the node is excluded for what it did outside this campaign. Only with a referee. */
  isStopped?: true
  /** Set while the node computes a task that others have decided. It gets no new work meanwhile. */
  isBehind?: true
  /** Number of tasks that the node has answered alone since a trusted node was last caught. Only with a referee. */
  singles?: number
  /** Set if the node failed to reveal a result, or to respond to a dispute, in this adaptive campaign. */
  isSecretive?: true
  /** Number of assigned, uncommitted leases. */
  inFlight: number
  /** Current limit on `inFlight`. */
  window: number
  /** Losses since the last success. */
  strikes: number
  backoffUntil: Timestamp
  /** Set if its consent allows too little disk space for the last task that it tried. */
  cramped?: true
  /** It is not present because its owner or its rules paused it. */
  paused?: true
}

export interface AccusationRecord {
  readonly node: NodeId
  readonly task: number
  readonly lease: LeaseId
  readonly offence: 'wrong-result' | 'broken-commitment'
  /** Digests of signed documents: its commitment, its receipts, and those of the nodes that outvoted it. */
  readonly evidence: readonly Digest[]
  /** Digest of a publicly verifiable fraud proof; absent if there is none. */
  readonly proof?: Digest
  /** Set if the requester computed the task itself and got another result. */
  readonly refereed?: true
}

export interface SettlementRecord {
  readonly node: NodeId
  readonly outcome: 'accepted' | 'rejected' | 'cancelled'
  /** Decimal fuel. */
  readonly credit: string
  /** The document with the receipt. */
  readonly receipt: Digest | null
}

/** The state of a newly submitted campaign. */
export function initialState(config: CoordinatorConfig): CoordinatorState {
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
    leases: new Map(),
    nodes: {},
    nextFresh: 0,
    retry: [],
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

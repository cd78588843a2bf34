import type { CampaignId, Digest, LeaseId, Milliseconds, NodeId, Timestamp } from '@askee/core'
import type { TrapCode } from '@askee/wasm'
import type { Feature } from '../protocol/features.ts'
import type { SavedProgress } from '../protocol/messages.ts'
import type { CheckVerdict } from './checks.ts'
import type { Disputants } from './disputes.ts'
import type { EngineName, EnginePolicy } from './engines.ts'
import type { AdaptivePolicy } from './provisional.ts'

/**
 * The coordinator's memory of one campaign. Each part is plain JSON data (fuel as decimal text). `step` updates it in place, because a copy
 * per event would cost more than the work itself, and names the parts that changed, which the journal writes (`records.ts`).
 */
export interface CoordinatorState {
  readonly config: CoordinatorConfig
  phase: 'running' | 'finished' | 'expired' | 'cancelled'
  /** Why its requester ended it before its time; missing while it did not. */
  cancelled?: string
  readonly tasks: TaskRecord[]
  /** Live and revealed leases of tasks that are not settled: a map, as each turn looks through thousands. */
  readonly leases: Map<LeaseId, LeaseRecord>
  readonly nodes: Record<NodeId, NodeRecord>
  /** Tasks below this index have been handed out at least once. */
  nextFresh: number
  /** Handed-out tasks that want more replicas, oldest first. */
  retry: number[]
  /** Indices of undecided tasks that were handed out, for sweeps that must not visit all tasks. */
  readonly active: Record<string, true>
  /** Undecided tasks. */
  open: number
  /** When the pool last gained a node, or 0. */
  poolChangedAt: Timestamp
  /** Since when fresh tasks find nobody although nodes had joined. */
  stuckSince: Timestamp | null
  /** The checker found an answer right, and so can do so; missing while it has not, and where there is none. */
  isCheckerProven?: true
  /** The longest that a node took for an answer that the checker found right; missing before the first. */
  slowestRight?: Milliseconds
  /** When a task last advanced; missing unless the campaign has a `stallTimeout`. */
  advancedAt?: Timestamp
  readonly accusations: AccusationRecord[]
  /** Decimal fuel by node. */
  readonly credit: Record<NodeId, string>
  /** Of each node the latest answers that others confirmed, as far as they count (`provisional.ts`), in order. */
  readonly confirmed: Record<NodeId, readonly AnswerTime[]>
  /** Decisions whose workers have not been told yet. */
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
  /** Missing in journals from before it was kept, which means `any`. */
  readonly engines?: EnginePolicy
  /** Missing where 2f+1 nodes get each task from the start. */
  readonly adaptive?: AdaptivePolicy
  /** Only nodes work for it that sign that they contain tasks; missing where any may. */
  readonly claims?: true
  /** The module that looks at each answer here; missing where votes decide. */
  readonly check?: Digest
  /** Whether two nodes with different answers are asked how they came to them; missing where the module cannot say. */
  readonly disputes?: true
  readonly policy: CoordinatorPolicy
}

/** Times in milliseconds. */
export interface CoordinatorPolicy {
  /** Added to a lease's computed length: fetching, queueing, a slow network. */
  readonly leaseSlack: Milliseconds
  /** Least time that stragglers get once f+1 replicas have committed. */
  readonly stragglerFloor: Milliseconds
  /** Stragglers get this many times what the slowest of the others took. */
  readonly stragglerFactor: number
  /** A worker whose reveal is not here within this time, outputs fetched and all, has withheld it. */
  readonly revealTimeout: Milliseconds
  /** With a small pool, how long it must be unchanged before tasks start on fewer than 2f+1 nodes. */
  readonly poolSettle: Milliseconds
  /** A task at which nodes failed more often than this times 2f+1 waits longer and longer between replicas. */
  readonly lossFactor: number
  /** A task that has this many times 2f+1 votes without a decision is undecidable. */
  readonly voteFactor: number
  /** Back-off of a node after its n-th loss in a row: base times 2^(n-1), at most the cap. */
  readonly backoffBase: Milliseconds
  readonly backoffCap: Milliseconds
  /** Back-off of a node that said it is busy. */
  readonly busyBackoff: Milliseconds
  /** Leases beyond its slots that a node gets before it is known to be quick. */
  readonly prefetch: number
  /** A commitment within this time of its lease says that the node could take more at once. */
  readonly quickTurnaround: Milliseconds
  /** One later than this says that it has too many. */
  readonly slowTurnaround: Milliseconds
  /** How long a task that failed on every volunteer waits for a new one. Missing in older journals, like the next two. */
  readonly failureGrace: Milliseconds
  /** The same where it only exceeded the volunteers' own limits, or some volunteer completed it. */
  readonly misfitGrace: Milliseconds
  /** The same while a volunteer that has not failed at it is offline or paused. */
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
  /** Leases handed out so far. */
  replicas: number
  /** Leases that failed by their nodes' own doing. */
  losses: number
  /** No more replicas before this: too many nodes failed. */
  pausedUntil: Timestamp
  /** Distinct nodes that are to vote. */
  wanted: number
  /** Own failures by node, and until when it waits before it tries again. */
  tried: Record<NodeId, { readonly failures: number; readonly until: Timestamp }>
  /** Nodes that can never do it, each with the consent under which that is so; missing while there is none. */
  misfits?: Record<NodeId, string>
  /** When stragglers are no longer waited for. */
  stragglersUntil: Timestamp | null
  /** Since when nobody can take it. */
  stuckSince: Timestamp | null
  outcome: TaskOutcome | null
  /** The answers that are compared step by step; `over` when nothing came out of it; missing while there was no reason to. */
  dispute?: Disputants | 'over'
  /** The lease of a trusted node on whose word alone the task rests, or rested when it was accepted; missing where f+1 decide. */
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
}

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
      /** The checker found it right; missing where equal answers decided. */
      readonly checked?: true
    }
  | { readonly kind: 'undecidable'; readonly reason: string }

/** Why a task that the deadline ended is undecidable; what it lacked may follow. */
export const DEADLINE_PASSED = 'the deadline passed'

/** What is voted on. */
export interface Vote {
  readonly output: Digest
  readonly trap: TrapCode | null
  /** Decimal. */
  readonly fuel: string
}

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
  /** What the node said that it runs tasks in when the lease was handed out. */
  readonly engine: EngineName | null
  /** The consent that the assignment cites, and its receipt must. */
  readonly consent: string
  readonly issued: Timestamp
  stage: LeaseStage
  /**
   * Its node cannot be reached; missing while it can. The task wants another replica, and this one counts again when the node
   * comes back before the decision.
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
  /** What the checker says of it, and why it says nothing; missing while it has not looked. */
  check?: { readonly verdict: CheckVerdict; readonly remark: string }
  /** The signed document with its receipt. */
  receipt: Digest | null
}

/** Where an answer stands among those of its node. */
export type AnswerTime = Pick<LeaseRecord, 'committedAt' | 'issued' | 'task'>

export interface NodeRecord {
  readonly id: NodeId
  consent: string
  consentExpires: Timestamp
  /** Who granted the consent: the operator of the node. */
  operator: NodeId
  reputation: number
  /** What it says that it runs tasks in; null in journals from before it was kept. */
  engine: EngineName | null
  /** Features of the protocol that it knows; missing while there are none. */
  features?: readonly Feature[]
  slots: number
  /** Most leases it takes before they are committed. */
  queue: number
  present: boolean
  accused: boolean
  /** That it lied in this campaign is proven to anybody; missing while that is not so. */
  isProven?: true
  /** It never showed an answer of this adaptive campaign, or how it came to it; missing while that is not so. */
  isSecretive?: true
  /** Leases handed out and not committed. */
  inFlight: number
  /** Leases it may hold uncommitted now. */
  window: number
  /** Losses since the last success. */
  strikes: number
  backoffUntil: Timestamp
  /** Its consent allows too little disk for the last task that it tried; missing while that is not so. */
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
  /** A document that shows anybody that the answer is wrong; missing where others outvoted it. */
  readonly proof?: Digest
}

export interface SettlementRecord {
  readonly node: NodeId
  readonly outcome: 'accepted' | 'rejected' | 'cancelled'
  /** Decimal fuel. */
  readonly credit: string
  /** The document with the receipt. */
  readonly receipt: Digest | null
}

/** A campaign that has just been journaled. */
export function initialState(config: CoordinatorConfig): CoordinatorState {
  // Two engines need two nodes, also where no node is thought faulty.
  const voters = config.adaptive === undefined ? 2 * config.f + 1 : config.f + 1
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
    accusations: [],
    credit: {},
    confirmed: {},
    unsettled: {},
  }
}

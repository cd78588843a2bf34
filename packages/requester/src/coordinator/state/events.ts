import type { EnginePolicy } from '@askee/compute-protocol/engine-policy'
import type { ProtocolFeature } from '@askee/compute-protocol/features'
import type { Digest, LeaseId, Milliseconds, NodeId, Timestamp } from '@askee/core'
import type { FailureStreak, NodeRankingPolicy } from '@askee/trust/routing'
import type { AccusationRecord, SettlementRecord } from './state.ts'
import type { AgreedCheckpoint } from './task.ts'
import type {
  CheckerVerdict,
  DisputeOutcome,
  DisputingLeasePair,
  EngineName,
  RefereeResult,
  RefereeRun,
  Vote,
} from './types.ts'

/** An input to the coordinator. The type names match the actions of the TLA+ specification. */
export type CoordinatorEvent = { readonly now: Timestamp } & Readonly<
  /** A node offered to work, and its consent was verified. */
  | {
      type: 'offered'
      node: NodeId
      consent: string
      consentExpires: Timestamp
      operator: NodeId
      /** The cluster that the node is borrowed from. All its nodes are one voter. */
      site?: NodeId
      host?: string
      reputation: number
      /** The engine that the node reports. */
      engine?: EngineName
      slots: number
      queue: number
      /** Protocol features that the node supports. */
      features?: readonly ProtocolFeature[]
      /** The node's consecutive failures in other campaigns; absent if its last task succeeded. */
      failures?: FailureStreak
      /** Earlier identities of the same member. The node gets no task that one of them has answered. */
      predecessors?: readonly NodeId[]
      /** The departed node whose record is evicted to make room for this one. Null unless the campaign is at its node limit. */
      replaces: NodeId | null
    }
  /** A worker refused these leases. */
  | { type: 'refused'; node: NodeId; refusals: List<{ lease: LeaseId; code: string }> }
  /** `document` is the digest of the signed document that contains the commitments. */
  | {
      type: 'committed'
      node: NodeId
      document: Digest
      commits: List<{ lease: LeaseId; hash: Digest }>
      roundTrip?: Milliseconds
    }
  /** `document` is the digest of the signed receipts, whose signature, campaign, task, module and input have been checked. */
  | { type: 'revealed'; node: NodeId; document: Digest; reveals: readonly RevealedResult[] }
  /** The checker has finished with a revealed result. `remark` explains a missing verdict. */
  | { type: 'checked'; node: NodeId; lease: LeaseId; verdict: CheckerVerdict; remark: string }
  /** The node is transferring large outputs, so its reveal timeouts restart. Those of the `overdue` leases advance too slowly. */
  | { type: 'progressed'; node: NodeId; overdue?: readonly LeaseId[] }
  /** A transfer from or to a volunteer has advanced. */
  | { type: 'downloaded'; node?: NodeId }
  /** These leases will yield no result, for example because they expired or their node is unreachable. */
  | { type: 'lost'; losses: List<{ lease: LeaseId; node: NodeId; reason: string }> }
  /** The node left or its consent ended. It gets no work until it offers again. */
  | { type: 'departed'; node: NodeId; reason: string }
  /** The node's exclusion has ended. Its earlier results are computed again, and it gets work. */
  | { type: 'readmitted'; node: NodeId }
  /** The node still holds these leases, which had been marked as away. */
  | { type: 'returned'; node: NodeId; leases: readonly LeaseId[] }
  /** A heartbeat showed that leases now wait for a slot or have got one, or that their node has paused or continued. */
  | {
      type: 'queue-changed'
      node: NodeId
      waiting: readonly LeaseId[]
      started: readonly LeaseId[]
      isPaused: boolean
    }
  /** The requester has downloaded a checkpoint that one node reported and no other node has confirmed. */
  /** A node reported the progress of a running task. `fuel` is the amount used so far, as a decimal string. */
  | { type: 'advanced'; node: NodeId; lease: LeaseId; cpuTime: Milliseconds; fuel: string }
  /** The requester has downloaded a checkpoint that f+1 nodes agreed on. */
  | { type: 'checkpoint-stored'; task: number; checkpoint: AgreedCheckpoint }
  /** A node reported that it must repeat this much of a task. */
  | { type: 'progress-lost'; cpuTime: Milliseconds }
  /** A checkpoint could not be saved or downloaded. */
  | { type: 'checkpoint-failed'; code: string }
  /** A dispute between two results of a task has ended. */
  | ({ type: 'disputed'; task: number; leases: DisputingLeasePair } & DisputeOutcome)
  /**
   * The requester has run a task itself. `reference` is the result, or null if the run could not finish.
   * `failure` is the sandbox's error code if the task failed under the campaign's own limits.
   */
  | {
      type: 'refereed'
      task: number
      reference: RefereeResult | null
      cpuTime: Milliseconds
      failure?: string
    }
  /** The requester's machine can run this many of the campaign's tasks at once. */
  | { type: 'referee-sized'; slots: number }
  /** The settlements of these leases were delivered or are undeliverable. */
  | { type: 'settled'; leases: readonly LeaseId[] }
  | { type: 'cancelled'; reason: string }
  /** The requester restarted. Effects that may not have run are emitted again. */
  | { type: 'resumed' }
  /** The requester's machine slept for `span`. */
  | { type: 'slept'; span: Milliseconds }
  /** The requester's clock was set back, so recorded times may lie up to `span` in the future. */
  | { type: 'clock-set-back'; span: Milliseconds }
  /** The researcher held or released the campaign, changed its priority, or lowered its verification. */
  | { type: 'scheduled'; isHeld?: boolean; priority?: number; f?: number; engines?: EnginePolicy }
  /** Requests an assignment round. Lease ids are derived from `entropy`, 32 fresh hexadecimal digits. */
  | {
      type: 'assign'
      entropy: string
      /** Nodes whose results may be accepted provisionally without a second replica, if the campaign allows it. */
      trusted?: ReadonlySet<NodeId>
      /** The researcher's own nodes (see `own-nodes.ts`). */
      own?: NodeFilter
      /** Nodes that the researcher has disowned, removed or blocked. */
      disowned?: NodeFilter
      /** Nodes that have computed for this requester before. If absent, all nodes count as known. */
      familiar?: ReadonlySet<NodeId>
      /** Scores idle nodes for assignment. If absent, the choice is random. */
      route?: Pick<NodeRankingPolicy, 'worthOf'>
      /** Nodes that get no new work, regardless of their record in this campaign. */
      stopped?: ReadonlySet<NodeId>
      /** The effects of other requesters' zone notices (see `notices.ts`). */
      notices?: Readonly<Record<'onProbation' | 'readmitted' | 'watched', NodeFilter>>
      /** The trusted nodes whose reputation suffices for this kind of task. If absent, all. */
      reputable?: NodeFilter
      /** Nodes that are silent, or have not reconnected since the requester's restart or sleep. They get no work yet. */
      reconnecting?: NodeFilter
      /** Nodes whose free slots other campaigns fill or are about to. A lease that moved there would wait again. */
      busy?: NodeFilter
      /** Whether the round also moves work to idle nodes and fills buffers (see `rebalance.ts`). */
      rebalances?: boolean
      /** Set by the coordinator while it fills buffers: how many leases each node may hold. */
      buffers?: ReadonlyMap<NodeId, number>
    }
  /** A periodic tick, at which deadlines and timeouts are checked. The reveals of `reconnecting` nodes do not time out. */
  | { type: 'sweep'; reconnecting?: NodeFilter }
>

export type NodeFilter = Pick<ReadonlySet<NodeId>, 'has'>
type List<T> = readonly Readonly<T>[]

export type EventOf<Type extends CoordinatorEvent['type']> = CoordinatorEvent & { readonly type: Type }
export type EffectOf<Type extends CoordinatorEffect['type']> = CoordinatorEffect & { readonly type: Type }

export interface RevealedResult {
  readonly lease: LeaseId
  readonly vote: Vote
  /** Digest over module, input, output, trap and fuel. */
  readonly claim: Digest
  /** The commitment's nonce: 32 bytes in hexadecimal. */
  readonly nonce: string
  /** Set if the node reports that it resumed from a checkpoint made by other nodes. */
  readonly isResumed?: true
  /** Set if the result is no vote, but reports a failure with this error code. */
  readonly failure?: string
}

/** An output of the coordinator: an action for the requester to perform, or a notification. */
export type CoordinatorEffect = Readonly<
  | { type: 'assign'; node: NodeId; consent: string; lease: LeaseId; task: number; expiresIn: number }
  /** Notifies listeners that a node has registered for the campaign. */
  | { type: 'registered'; node: NodeId }
  /** Ask the node to hand back a lease unless its task has started. */
  | { type: 'recall'; node: NodeId; lease: LeaseId }
  /** `took` is the time since the lease got its slot. */
  | { type: 'committed'; task: number; node: NodeId; lease: LeaseId; took: Milliseconds }
  | { type: 'reveal'; node: NodeId; lease: LeaseId }
  /** Run the checker on a journaled output. */
  | { type: 'check'; lease: LeaseId; node: NodeId; task: number; output: Digest }
  /** Start a dispute to determine which of two different results is wrong. */
  | { type: 'dispute'; task: number; leases: DisputingLeasePair }
  /** Run the task in the requester's own sandbox. */
  | ({ type: 'referee' } & RefereeRun)
  /** An accepted result is in doubt, so its task is undecided again. It will be accepted anew or become undecidable. */
  | { type: 'reopened'; task: number }
  | ({ type: 'settle'; lease: LeaseId } & SettlementRecord)
  | { type: 'accepted'; task: number; output: Digest }
  | { type: 'undecidable'; task: number; reason: string }
  | { type: 'accused'; accusation: AccusationRecord }
  /** The node's vote agreed or disagreed with the decision, which counts toward its reputation. */
  | { type: 'judged'; node: NodeId; verdict: 'agreed' | 'dissented' }
  | { type: 'probe-passed'; node: NodeId }
  | { type: 'lease-lost'; task: number; node: NodeId; lease: LeaseId; reason: string }
  /** Monitor a lease whose node committed and then became unreachable. Once back, the node must list it in heartbeats. */
  | { type: 'watch'; lease: LeaseId; node: NodeId }
  /** Extend the lease by up to `by` milliseconds, because its task made progress. */
  | { type: 'renew'; lease: LeaseId; by: Milliseconds }
  /** Stop expecting heartbeats for the lease. */
  | { type: 'unwatch'; lease: LeaseId }
  | { type: 'finished' }
>

import type { Digest, LeaseId, Milliseconds, NodeId, Timestamp } from '@askee/core'
import type { FailureStreak, NodeRankingPolicy } from '@askee/routing'
import type { ProtocolFeature } from '../protocol/features.ts'
import type { LegacyCheckpointRef } from '../protocol/messages.ts'
import type { AccusationRecord, AgreedCheckpoint, SettlementRecord } from './state.ts'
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
export type CoordinatorEvent =
  /** A node offered to work, and its consent was verified. */
  | {
      readonly type: 'offered'
      readonly now: Timestamp
      readonly node: NodeId
      readonly consent: string
      readonly consentExpires: Timestamp
      readonly operator: NodeId
      readonly reputation: number
      /** The engine that the node reports. */
      readonly engine?: EngineName
      readonly slots: number
      readonly queue: number
      /** Protocol features that the node supports; absent for nodes of the first release. */
      readonly features?: readonly ProtocolFeature[]
      /** The node's consecutive failures in other campaigns; absent if its last task succeeded. */
      readonly failures?: FailureStreak
      /** The departed node whose record is evicted to make room for this one. Null unless the campaign is at its node limit. */
      readonly replaces: NodeId | null
    }
  /** A worker refused these leases. */
  | {
      readonly type: 'refused'
      readonly now: Timestamp
      readonly node: NodeId
      readonly refusals: readonly { readonly lease: LeaseId; readonly code: string }[]
    }
  | {
      readonly type: 'committed'
      readonly now: Timestamp
      readonly node: NodeId
      /** Digest of the signed document that contains the commitments. */
      readonly document: Digest
      readonly commits: readonly { readonly lease: LeaseId; readonly hash: Digest }[]
    }
  /** A node revealed results. The signature, campaign, task, module and input of each receipt have been checked. */
  | {
      readonly type: 'revealed'
      readonly now: Timestamp
      readonly node: NodeId
      /** Digest of the signed document that contains the receipts. */
      readonly document: Digest
      readonly reveals: readonly RevealedResult[]
    }
  /** The checker has finished with a revealed result. */
  | {
      readonly type: 'checked'
      readonly now: Timestamp
      readonly node: NodeId
      readonly lease: LeaseId
      readonly verdict: CheckerVerdict
      /** Why the checker gave no verdict; empty if it gave one. */
      readonly remark: string
    }
  /** The node is transferring large outputs, so its reveal timeouts restart. */
  | { readonly type: 'progressed'; readonly now: Timestamp; readonly node: NodeId }
  /** A volunteer has received more of the shared data. */
  | { readonly type: 'downloaded'; readonly now: Timestamp }
  /** These leases will yield no result, for example because they expired or their node is unreachable. */
  | {
      readonly type: 'lost'
      readonly now: Timestamp
      readonly losses: readonly { readonly lease: LeaseId; readonly node: NodeId; readonly reason: string }[]
    }
  /** The node left or its consent ended. It gets no work until it offers again. */
  | { readonly type: 'departed'; readonly now: Timestamp; readonly node: NodeId; readonly reason: string }
  /** The node still holds these leases, which had been marked as away. */
  | {
      readonly type: 'returned'
      readonly now: Timestamp
      readonly node: NodeId
      readonly leases: readonly LeaseId[]
    }
  /** The requester has downloaded a checkpoint that one node reported and no other node has confirmed. */
  | {
      readonly type: 'saved'
      readonly now: Timestamp
      readonly node: NodeId
      readonly lease: LeaseId
      readonly saved: LegacyCheckpointRef
    }
  /** A node reported the progress of a running task. */
  | {
      readonly type: 'advanced'
      readonly now: Timestamp
      readonly node: NodeId
      readonly lease: LeaseId
      readonly cpuTime: Milliseconds
      /** Fuel used so far, as a decimal string. */
      readonly fuel: string
    }
  /** The requester has downloaded a checkpoint that f+1 nodes agreed on. */
  | {
      readonly type: 'checkpoint-stored'
      readonly now: Timestamp
      readonly task: number
      readonly checkpoint: AgreedCheckpoint
    }
  /** A dispute between two results of a task has ended. */
  | ({
      readonly type: 'disputed'
      readonly now: Timestamp
      readonly task: number
      readonly leases: DisputingLeasePair
    } & DisputeOutcome)
  /** The requester has run a task itself. `reference` is the result, or null if the run could not finish. */
  | {
      readonly type: 'refereed'
      readonly now: Timestamp
      readonly task: number
      readonly reference: RefereeResult | null
      readonly cpuTime: Milliseconds
    }
  /** The settlements of these leases were delivered or are undeliverable. */
  | { readonly type: 'settled'; readonly now: Timestamp; readonly leases: readonly LeaseId[] }
  | { readonly type: 'cancelled'; readonly now: Timestamp; readonly reason: string }
  /** The requester restarted. Effects that may not have run are emitted again. */
  | { readonly type: 'resumed'; readonly now: Timestamp }
  /** Requests an assignment round. Lease ids are derived from `entropy`, 32 fresh hexadecimal digits. */
  | {
      readonly type: 'assign'
      readonly now: Timestamp
      readonly entropy: string
      /** Nodes whose results may be accepted provisionally without a second replica, if the campaign allows it. */
      readonly trusted?: ReadonlySet<NodeId>
      /** Nodes that have computed for this requester before. If absent, all nodes count as known. */
      readonly familiar?: ReadonlySet<NodeId>
      /** Scores idle nodes for assignment. If absent, the choice is random. */
      readonly route?: Pick<NodeRankingPolicy, 'worthOf'>
      /** Nodes that get no new work, regardless of their record in this campaign. */
      readonly stopped?: ReadonlySet<NodeId>
    }
  /** A periodic tick, at which deadlines and timeouts are checked. */
  | { readonly type: 'sweep'; readonly now: Timestamp }

export interface RevealedResult {
  readonly lease: LeaseId
  readonly vote: Vote
  /** Digest over module, input, output, trap and fuel. */
  readonly claim: Digest
  /** The commitment's nonce: 32 bytes in hexadecimal. */
  readonly nonce: string
  /** Set if the node reports that it resumed from a checkpoint made by other nodes. */
  readonly isResumed?: true
}

/** An output of the coordinator: an action for the requester to perform, or a notification. */
export type CoordinatorEffect =
  | {
      readonly type: 'assign'
      readonly node: NodeId
      readonly consent: string
      readonly lease: LeaseId
      readonly task: number
      readonly expiresIn: number
    }
  /** Notifies listeners that a node has registered for the campaign. */
  | { readonly type: 'registered'; readonly node: NodeId }
  | {
      readonly type: 'committed'
      readonly task: number
      readonly node: NodeId
      readonly lease: LeaseId
      /** Time since the lease was assigned. */
      readonly took: Milliseconds
    }
  | { readonly type: 'reveal'; readonly node: NodeId; readonly lease: LeaseId }
  /** Run the checker on a journaled output. */
  | {
      readonly type: 'check'
      readonly lease: LeaseId
      readonly node: NodeId
      readonly task: number
      readonly output: Digest
    }
  /** Start a dispute to determine which of two different results is wrong. */
  | { readonly type: 'dispute'; readonly task: number; readonly leases: DisputingLeasePair }
  /** Run the task in the requester's own sandbox. */
  | ({ readonly type: 'referee' } & RefereeRun)
  /** An accepted result is in doubt, so its task is undecided again. It will be accepted anew or become undecidable. */
  | { readonly type: 'reopened'; readonly task: number }
  | ({ readonly type: 'settle'; readonly lease: LeaseId } & SettlementRecord)
  | { readonly type: 'accepted'; readonly task: number; readonly output: Digest }
  | { readonly type: 'undecidable'; readonly task: number; readonly reason: string }
  | { readonly type: 'accused'; readonly accusation: AccusationRecord }
  /** The node's vote agreed or disagreed with the decision, which counts toward its reputation. */
  | { readonly type: 'judged'; readonly node: NodeId; readonly verdict: 'agreed' | 'dissented' }
  | {
      readonly type: 'lease-lost'
      readonly task: number
      readonly node: NodeId
      readonly lease: LeaseId
      readonly reason: string
    }
  /**
   * Monitor a lease whose node committed to a result and then became unreachable. When the node returns, its heartbeats must
   * list the lease.
   */
  | { readonly type: 'watch'; readonly lease: LeaseId; readonly node: NodeId }
  /** Extend the lease by up to `by` milliseconds, because its task made progress. */
  | { readonly type: 'renew'; readonly lease: LeaseId; readonly by: Milliseconds }
  /** Stop expecting heartbeats for the lease. */
  | { readonly type: 'unwatch'; readonly lease: LeaseId }
  | { readonly type: 'finished' }

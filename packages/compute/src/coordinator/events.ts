import type { Digest, LeaseId, Milliseconds, NodeId, Timestamp } from '@askee/core'
import type { Failures, Route } from '@askee/routing'
import type { Feature } from '../protocol/features.ts'
import type { SavedProgress } from '../protocol/messages.ts'
import type { CheckVerdict } from './checks.ts'
import type { Disputants, DisputeEnd } from './disputes.ts'
import type { EngineName } from './engines.ts'
import type { AccusationRecord, AgreedCheckpoint, SettlementRecord, Vote } from './state.ts'

/** What happens to a campaign. Names are the actions of the specification. */
export type CoordinatorEvent =
  /** A node offered itself; its consent was verified. */
  | {
      readonly type: 'offered'
      readonly now: Timestamp
      readonly node: NodeId
      readonly consent: string
      readonly consentExpires: Timestamp
      readonly operator: NodeId
      readonly reputation: number
      /** What it says that it runs tasks in. */
      readonly engine?: EngineName
      readonly slots: number
      readonly queue: number
      /** Features of the protocol that it knows; missing for nodes of the first release. */
      readonly features?: readonly Feature[]
      /** How often in a row it gave no answer in other campaigns, and when last; missing where it gave one since. */
      readonly failures?: Failures
      /** A node that is gone and whose place it takes, because there are no more places. */
      readonly replaces: NodeId | null
    }
  /** A worker would not take these leases. */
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
      /** Digest of the signed document. */
      readonly document: Digest
      readonly commits: readonly { readonly lease: LeaseId; readonly hash: Digest }[]
    }
  /** Signed receipts, each checked for signature, campaign, task, module and input. */
  | {
      readonly type: 'revealed'
      readonly now: Timestamp
      readonly node: NodeId
      /** Digest of the signed document. */
      readonly document: Digest
      readonly reveals: readonly Reveal[]
    }
  /** The requester's checker has looked at a revealed answer. */
  | {
      readonly type: 'checked'
      readonly now: Timestamp
      readonly node: NodeId
      readonly lease: LeaseId
      readonly verdict: CheckVerdict
      /** Why there is no verdict; else empty. */
      readonly remark: string
    }
  /** The node is delivering large outputs: what it was asked for has fresh time. */
  | { readonly type: 'progressed'; readonly now: Timestamp; readonly node: NodeId }
  /** Leases that will give no result: silent, expired, failed, withheld, unreachable. */
  | {
      readonly type: 'lost'
      readonly now: Timestamp
      readonly losses: readonly { readonly lease: LeaseId; readonly node: NodeId; readonly reason: string }[]
    }
  /** The node is gone or its consent is: nothing is assigned until it offers again. */
  | { readonly type: 'departed'; readonly now: Timestamp; readonly node: NodeId; readonly reason: string }
  /** The node still has these leases, of which nothing was heard for a while. */
  | {
      readonly type: 'returned'
      readonly now: Timestamp
      readonly node: NodeId
      readonly leases: readonly LeaseId[]
    }
  /** The requester has a checkpoint of the task. */
  | {
      readonly type: 'saved'
      readonly now: Timestamp
      readonly node: NodeId
      readonly lease: LeaseId
      readonly saved: SavedProgress
    }
  /** A node reported the progress of a running task. */
  | {
      readonly type: 'advanced'
      readonly now: Timestamp
      readonly node: NodeId
      readonly lease: LeaseId
      readonly cpuTime: Milliseconds
      /** Decimal. */
      readonly fuel: string
    }
  /** The requester has downloaded a checkpoint that f+1 nodes agreed on. */
  | {
      readonly type: 'checkpoint-stored'
      readonly now: Timestamp
      readonly task: number
      readonly checkpoint: AgreedCheckpoint
    }
  /** Two answers to a task were compared step by step. */
  | ({
      readonly type: 'disputed'
      readonly now: Timestamp
      readonly task: number
      readonly leases: Disputants
    } & DisputeEnd)
  /** Workers were told, or cannot be told. */
  | { readonly type: 'settled'; readonly now: Timestamp; readonly leases: readonly LeaseId[] }
  /** The requester wants no more of it. */
  | { readonly type: 'cancelled'; readonly now: Timestamp; readonly reason: string }
  /** The requester's node came back: effects that may not have been carried out are given again. */
  | { readonly type: 'resumed'; readonly now: Timestamp }
  /** Hands out leases. Their ids come from `entropy` (32 hexadecimal digits, fresh each time). */
  | {
      readonly type: 'assign'
      readonly now: Timestamp
      readonly entropy: string
      /** Whose word may stand alone for a while, in campaigns that allow that. What rests on anybody else's is checked. */
      readonly trusted?: ReadonlySet<NodeId>
      /** Who computed before; missing: everybody counts as if. */
      readonly familiar?: ReadonlySet<NodeId>
      /** Who is asked first, of those with nothing to do; missing: chance decides. */
      readonly route?: Pick<Route, 'worthOf'>
      /** Who gets nothing now, whatever it did in this campaign. */
      readonly stopped?: ReadonlySet<NodeId>
    }
  /** Looks at what time alone changes. */
  | { readonly type: 'sweep'; readonly now: Timestamp }

export interface Reveal {
  readonly lease: LeaseId
  readonly vote: Vote
  /** Digest over module, input, output, trap and fuel. */
  readonly claim: Digest
  /** 32 bytes in hexadecimal. */
  readonly nonce: string
}

/** What is to be done about it. */
export type CoordinatorEffect =
  | {
      readonly type: 'assign'
      readonly node: NodeId
      readonly consent: string
      readonly lease: LeaseId
      readonly task: number
      readonly expiresIn: number
    }
  /** For those who follow: a node joined, a lease committed. */
  | { readonly type: 'registered'; readonly node: NodeId }
  | {
      readonly type: 'committed'
      readonly task: number
      readonly node: NodeId
      readonly lease: LeaseId
      /** Since the lease was handed out. */
      readonly took: Milliseconds
    }
  | { readonly type: 'reveal'; readonly node: NodeId; readonly lease: LeaseId }
  /** The checker is to look at an output that is journaled. */
  | {
      readonly type: 'check'
      readonly lease: LeaseId
      readonly node: NodeId
      readonly task: number
      readonly output: Digest
    }
  /** Two answers differ: which of them is wrong can be found out. */
  | { readonly type: 'dispute'; readonly task: number; readonly leases: Disputants }
  | ({ readonly type: 'settle'; readonly lease: LeaseId } & SettlementRecord)
  | { readonly type: 'accepted'; readonly task: number; readonly output: Digest }
  | { readonly type: 'undecidable'; readonly task: number; readonly reason: string }
  | { readonly type: 'accused'; readonly accusation: AccusationRecord }
  /** The node's vote was decided about: evidence for its reputation. */
  | { readonly type: 'judged'; readonly node: NodeId; readonly verdict: 'agreed' | 'dissented' }
  | {
      readonly type: 'lease-lost'
      readonly task: number
      readonly node: NodeId
      readonly lease: LeaseId
      readonly reason: string
    }
  /** Committed, and its node cannot be reached: its heartbeats must name it when it is back. */
  | { readonly type: 'watch'; readonly lease: LeaseId; readonly node: NodeId }
  /** The task advanced, which earns its lease up to this much more time. */
  | { readonly type: 'renew'; readonly lease: LeaseId; readonly by: Milliseconds }
  /** Heartbeats about the lease are awaited no more. */
  | { readonly type: 'unwatch'; readonly lease: LeaseId }
  | { readonly type: 'finished' }

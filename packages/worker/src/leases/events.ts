import type { Settlement } from '@askee/compute-protocol/documents'
import type { ImageRef } from '@askee/compute-protocol/shared-image'
import type { CampaignId, Digest, Fuel, LeaseId, NodeId, Timestamp } from '@askee/core'
import type { AllowedWorkLevel } from '../api.ts'
import type { SlotLimits } from '../limits/slot-count.ts'
import type { WorkerLease } from './state.ts'

/** Inputs of the worker's state machine, named after the actions of the TLA+ specification. */
export type WorkerEvent = { readonly now: Timestamp } & (
  | {
      readonly type: 'announced'
      readonly campaign: CampaignId
      readonly requester: NodeId
      readonly deadline: Timestamp
      /** The live consent that covers the announced campaign, or null if there is none. */
      readonly consent: string | null
      readonly capable: 'capable' | 'incapable'
    }
  /** The peer `from` assigned leases. `refusal` is the error code of the consent check, or null if it passed. */
  | {
      readonly type: 'assigned'
      readonly from: NodeId
      readonly campaign: CampaignId
      /** The signer of the campaign's manifest. */
      readonly requester: NodeId
      readonly deadline: Timestamp
      readonly count: number
      readonly consent: string
      readonly refusal: string | null
      /** Free disk space under the consent, and the space that each result may need, in bytes (CON-2). */
      readonly disk: { readonly room: number; readonly each: number }
      readonly module: Digest
      /** The campaign's shared data, and the consent's disk limit in bytes. */
      readonly shared?: (ImageRef & { readonly limit: number }) | undefined
      /** The campaign's time limit for one task, in milliseconds. */
      readonly wallTime: number
      readonly outputBytes: number
      readonly leases: readonly {
        readonly lease: LeaseId
        readonly task: number
        readonly expiresIn: number
        /** Size of the inline input. */
        readonly inputBytes: number
      }[]
    }
  /** These leases were held before a restart. Their requesters count as unreachable until there is `contact`. */
  | { readonly type: 'restored'; readonly leases: readonly WorkerLease[] }
  /** The run of a lease, or its replay, has the module and input. It waits for a `grant`. */
  | { readonly type: 'ready'; readonly lease: LeaseId }
  | { readonly type: 'replay-ready'; readonly lease: LeaseId }
  /** The run or replay that was granted a slot has no process left. Its lease may have ended. */
  | { readonly type: 'released'; readonly lease: LeaseId }
  /** The task's peak memory has grown. */
  | { readonly type: 'measured'; readonly lease: LeaseId; readonly bytes: number }
  /** The governor has changed the number of slots or the memory for all tasks. */
  | { readonly type: 'limited'; readonly limits: SlotLimits }
  /** The running task has saved a checkpoint, so it could be preempted without loss. */
  | { readonly type: 'checkpointed'; readonly lease: LeaseId }
  /** These tasks must give up their slots, and continue later. */
  | { readonly type: 'preempted'; readonly leases: readonly LeaseId[] }
  /** The governor has changed which work is allowed. */
  | { readonly type: 'admitted'; readonly work: AllowedWorkLevel }
  /** The worker is shutting down. All tasks are suspended, and all leases are kept. */
  | { readonly type: 'stopping' }
  | { readonly type: 'contact'; readonly requester: NodeId; readonly isReachable: boolean }
  /** The requester wants these leases back, unless their tasks have begun. */
  | { readonly type: 'recalled'; readonly from: NodeId; readonly leases: readonly LeaseId[] }
  | {
      readonly type: 'prioritized'
      readonly from: NodeId
      readonly priorities: readonly { readonly campaign: CampaignId; readonly priority: number }[]
    }
  /** The task is running. */
  | { readonly type: 'started'; readonly lease: LeaseId }
  /** The task ended with a result, which is not stored yet. */
  | { readonly type: 'finished'; readonly lease: LeaseId }
  /** The result can be committed to. */
  | { readonly type: 'computed'; readonly lease: LeaseId; readonly outputBytes: number; readonly fuel: Fuel }
  /** This node could not run the task, or was not allowed to. The error `code` is not a result, so it is never voted on. */
  | { readonly type: 'failed'; readonly lease: LeaseId; readonly code: string }
  /** The consent of these leases has ended. No result may be sent, even a finished one. */
  | { readonly type: 'consent-ended'; readonly leases: readonly LeaseId[]; readonly code: string }
  | {
      readonly type: 'reveal-asked'
      readonly from: NodeId
      readonly campaign: CampaignId
      readonly leases: readonly LeaseId[]
    }
  /** The receipts of these leases were sent in one signed document. */
  | { readonly type: 'shown'; readonly leases: readonly LeaseId[]; readonly document: Digest }
  /** The requester no longer wants these leases, or does not know them. */
  | { readonly type: 'dropped'; readonly from: NodeId; readonly leases: readonly LeaseId[] }
  | ({ readonly type: 'settled'; readonly from: NodeId } & Readonly<Omit<Settlement, 'v'>>)
  /** The machine slept or its clock changed: no task could run for `span` milliseconds. */
  | { readonly type: 'slept'; readonly span: number }
  /** These leases may wait in the work buffer. */
  | { readonly type: 'buffered'; readonly leases: readonly LeaseId[] }
  /** Checks for expired leases. One that waits for data loses no time while its requester is among `downloading`. */
  | { readonly type: 'sweep'; readonly downloading?: ReadonlySet<NodeId> }
)

/** A message to the requester of a lease. It is not sent after `until`. */
interface LeaseNotice {
  readonly lease: LeaseId
  readonly campaign: CampaignId
  readonly requester: NodeId
  readonly consent: string
  readonly until: Timestamp
}

export type WorkerEffect =
  | { readonly type: 'offer'; readonly campaign: CampaignId; readonly requester: NodeId }
  | {
      readonly type: 'answer'
      readonly accepted: readonly LeaseId[]
      readonly refused: readonly { readonly lease: LeaseId; readonly code: string }[]
    }
  /** Begin a run, which fetches the module and input. */
  | { readonly type: 'start'; readonly lease: LeaseId }
  /** The lease's run or replay has a slot, until it is `released` or `finished`. */
  | { readonly type: 'grant'; readonly lease: LeaseId }
  /** Save and stop the task. A later `start` resumes it. */
  | { readonly type: 'suspend'; readonly lease: LeaseId }
  /** Send the commitment to the requester. */
  | ({ readonly type: 'commit' } & LeaseNotice)
  /** Report to the requester that the lease failed. */
  | ({ readonly type: 'report'; readonly code: string } & LeaseNotice)
  | { readonly type: 'reveal'; readonly leases: readonly LeaseId[]; readonly unknown: readonly LeaseId[] }
  /** A settlement matched this node's receipts and added this much credit. */
  | { readonly type: 'credited'; readonly requester: NodeId; readonly credit: Fuel }
  /** Stop the lease's task, if it is running, and drop its data. */
  | { readonly type: 'forget'; readonly lease: LeaseId; readonly reason: string }

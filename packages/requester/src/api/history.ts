import type { TransferKind } from '@askee/compute-protocol/transfers'
import type { CampaignId, Milliseconds, NodeId, Timestamp } from '@askee/core'

/** What a machine does with a task for some time. */
export type Activity = 'transfer' | 'computing' | 'audit' | 'frozen' | 'unreachable'

/** Why a machine got a task. A `backup` replaces a late or absent replica, and a `probe` tests the machine. */
export type LeaseRole = 'replica' | 'backup' | 'audit' | 'probe'

export type LossCause =
  | 'time'
  | 'memory'
  | 'failed'
  | 'limits'
  | 'returned'
  | 'consent'
  | 'connection'
  | 'withheld'
  | 'excluded'
  | 'other'

/** A step in a task's life. `docs/reference/jobs.md` explains the types. */
export type StoryStep = Readonly<
  | { type: 'assigned'; role: LeaseRole }
  | { type: 'transfer'; kind: TransferKind; bytes: number }
  | { type: 'lost'; cause: LossCause; reason: string }
  | { type: 'undecidable' | 'referee-failed'; reason: string }
  | { type: 'queued' | 'computing' | 'audit' | 'frozen' | 'unreachable' | 'answered' }
  | { type: 'credited' | 'rejected' | 'cancelled' | 'accused' }
  | { type: 'checkpoint' | 'disputed' | 'referee-requested' | 'refereed' | 'accepted' | 'reopened' }
>

export type StoryEvent = StoryStep & {
  readonly at: Timestamp
  /** The volunteer, or null for the requester and its referee. */
  readonly node: NodeId | null
  /** Set for a step that takes time. */
  readonly durationMs?: Milliseconds
  readonly isOngoing?: true
}

/** Events before `until` may be missing. */
export interface HistoryGap {
  readonly cause: 'dropped' | 'restarted'
  readonly until: Timestamp
}

export interface TaskStory {
  /** Oldest first. */
  readonly events: StoryEvent[]
  readonly gap: HistoryGap | null
}

export interface TimelineLane {
  readonly activity: Activity
  /** The mean number of simultaneous tasks or transfers in each of the period's equal intervals. */
  readonly levels: number[]
  /** The largest number at any moment. */
  readonly peak: number
  readonly totalMs: Milliseconds
}

export interface Timeline {
  readonly from: Timestamp
  readonly to: Timestamp
  readonly gap: HistoryGap | null
  /** The sum of all matching machines, without the referee. */
  readonly total: TimelineLane[]
  readonly referee: TimelineLane[]
  /** The requested page of machines, in the order of their first activity. */
  readonly machines: { readonly node: NodeId; readonly lanes: TimelineLane[] }[]
  readonly machineCount: number
}

export interface TimelineQuery {
  readonly offset: number
  readonly limit: number
  /** Limits the period to this time before the latest activity. */
  readonly lastMs?: Milliseconds | undefined
  readonly matches?: (node: NodeId) => boolean
}

/** A volunteer's latest answer that has a verdict. */
export interface LastVote {
  readonly campaign: CampaignId
  readonly task: number
  readonly verdict: 'accepted' | 'rejected'
  /** How many other computers gave the same answer, as far as the volunteer may learn it. Null if it may not. */
  readonly others: number | null
}

/** The recent events of all campaigns. They are kept only in memory. */
export interface RequesterHistory {
  story(campaign: SubmittedCampaign, task: number): TaskStory
  timeline(campaigns: readonly SubmittedCampaign[], query: TimelineQuery): Timeline
  lastVote(node: NodeId): LastVote | undefined
  /** The number of a volunteer's verdicts since the start, or null if none of them is in a running campaign. */
  countVerdicts(node: NodeId): number | null
}

export interface SubmittedCampaign {
  readonly id: CampaignId
  readonly submitted: Timestamp
}

import type { ReportedCheckpoint, Reveal } from '@askee/compute/machines'
import type { CampaignId, Digest, Fuel, LeaseId, Milliseconds, Timestamp } from '@askee/core'
import type { Chance } from './chance.ts'
import type { LongTasksInit } from './long-tasks.ts'

/** A volunteer by its number; requesters follow after the last one. */
export type Place = number

/** What nodes tell each other: the requests of docs/protocol.md without signatures and encodings. */
export type Message =
  /** A node is there again and connects to those whom it agreed to help. */
  | { readonly type: 'hello' }
  /** Its connections closed. */
  | { readonly type: 'closed' }
  | { readonly type: 'campaign'; readonly campaign: CampaignId; readonly deadline: Timestamp }
  | {
      readonly type: 'offer'
      readonly campaign: CampaignId
      readonly consent: string
      readonly expires: Timestamp
    }
  | {
      readonly type: 'assign'
      readonly campaign: CampaignId
      readonly consent: string
      readonly deadline: Timestamp
      readonly leases: readonly {
        readonly lease: LeaseId
        readonly task: number
        readonly expiresIn: Milliseconds
        readonly checkpoint?: ReportedCheckpoint
      }[]
    }
  | {
      readonly type: 'refusals'
      readonly campaign: CampaignId
      readonly refusals: readonly { readonly lease: LeaseId; readonly code: string }[]
    }
  | { readonly type: 'commit'; readonly campaign: CampaignId; readonly lease: LeaseId; readonly hash: Digest }
  | {
      readonly type: 'failure'
      readonly campaign: CampaignId
      readonly lease: LeaseId
      readonly code: string
    }
  | {
      readonly type: 'heartbeat' | 'frozen'
      readonly campaign: CampaignId
      readonly leases: readonly LeaseId[]
    }
  | {
      readonly type: 'progress'
      readonly campaign: CampaignId
      readonly lease: LeaseId
      readonly reached: ReportedCheckpoint
      /** Whether there is a checkpoint at that point. */
      readonly isSaved: boolean
    }
  /** The request for the last chunk of a checkpoint, and its answer. */
  | { readonly type: 'fetch' | 'chunk'; readonly campaign: CampaignId; readonly lease: LeaseId }
  | { readonly type: 'drop'; readonly leases: readonly LeaseId[] }
  | { readonly type: 'reveal'; readonly campaign: CampaignId; readonly leases: readonly LeaseId[] }
  | {
      readonly type: 'receipts'
      readonly campaign: CampaignId
      readonly reveals: readonly Reveal[]
      readonly lost: readonly { readonly lease: LeaseId; readonly code: string }[]
    }
  | {
      readonly type: 'settle'
      readonly campaign: CampaignId
      readonly settlements: readonly {
        readonly lease: LeaseId
        readonly outcome: 'accepted' | 'rejected' | 'cancelled'
        readonly credit: Fuel
        readonly receipt: Digest | null
      }[]
    }
  | { readonly type: 'settled'; readonly campaign: CampaignId; readonly leases: readonly LeaseId[] }
  | { readonly type: 'revoked'; readonly tokens: readonly string[] }

/** A message on its way. */
export interface Letter {
  readonly from: Place
  readonly to: Place
  readonly message: Message
  /** When it was sent first. */
  readonly since: Milliseconds
  /** What it answers: whoever asked that notices when the answer does not come. */
  readonly question?: Letter
}

/** What a node of the simulation finds around it, in place of clock, timers, network and entropy. */
export interface World {
  /** Since the start of the run. */
  readonly now: Milliseconds
  readonly chance: Chance
  /** From then on nothing goes wrong but what people do, and no campaign begins. */
  readonly heals: Milliseconds
  /** Missing where tasks take minutes. */
  readonly longTasks: LongTasksInit | undefined
  /** Sends a request; when no answer can come, the sender gets it back. */
  send(from: Place, to: Place, message: Message, since?: Milliseconds): void
  /** Answers a request; null says no more than that it arrived. */
  answer(question: Letter, message: Message | null): void
  later(after: Milliseconds, event: Happening, place: Place, detail?: unknown): void
}

/** What can happen, as the log of events has it. */
export const HAPPENING = {
  /** A message is there. */
  arrived: 0,
  /** A request comes back to its sender: there will be no answer. */
  returned: 1,
  // To the machine of a volunteer.
  switched: 2,
  person: 3,
  computed: 4,
  beat: 5,
  consent: 6,
  // To a requester.
  turn: 7,
  written: 8,
  sweep: 9,
  crash: 10,
  // To somebody in a circle.
  kill: 11,
  revocation: 12,
  // To the machine of a volunteer that fell asleep: its connections are found dead.
  missed: 13,
  // To a requester: all chunks of a checkpoint but the last have had time to arrive.
  downloaded: 14,
} as const
export type Happening = (typeof HAPPENING)[keyof typeof HAPPENING]

/** The wall clock when a run begins: noon in London. */
export const BEGIN: Timestamp = Date.UTC(2026, 5, 1, 12)

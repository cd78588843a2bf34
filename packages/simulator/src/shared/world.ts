import type { CampaignId, Digest, Fuel, LeaseId, Milliseconds, NodeId, Timestamp } from '@askee/core'
import type { CoordinatorEvent, ReportedCheckpoint, RevealedResult } from '@askee/requester/machines'
import type { HeartbeatTiming } from './heartbeats.ts'
import type { InvariantChecker } from './invariant-checker.ts'
import type { LongTasksInit } from './long-tasks.ts'
import type { SeededRandom } from './random.ts'

/** The index of a node. A requester's index follows those of its volunteers. */
export type NodeIndex = number

/** Extracts a volunteer's index from its id. An id is the letter `n` and the index, plus a suffix if the identity has changed. */
export function parseNodeIndex(node: NodeId): NodeIndex {
  return Number.parseInt(node.slice(1), 10)
}

/** An event without its time. */
export type Timeless<Event = CoordinatorEvent> = Event extends unknown ? Omit<Event, 'now'> : never

type LeaseError = Readonly<{ lease: LeaseId; code: string }>
type Assignment = Readonly<{
  lease: LeaseId
  task: number
  expiresIn: Milliseconds
  checkpoint?: ReportedCheckpoint
}>
type Settlement = Readonly<{
  lease: LeaseId
  outcome: 'accepted' | 'rejected' | 'cancelled'
  credit: Fuel
  receipt: Digest | null
}>

type CampaignMessage = { campaign: CampaignId } & (
  | { type: 'campaign'; deadline: Timestamp }
  | { type: 'offer'; consent: string; expires: Timestamp }
  | { type: 'assign'; consent: string; deadline: Timestamp; leases: readonly Assignment[] }
  | { type: 'refusals'; refusals: readonly LeaseError[] }
  | { type: 'commit'; lease: LeaseId; hash: Digest }
  | { type: 'failure'; lease: LeaseId; code: string }
  /** `waiting` are those of the leases that have no slot. */
  | { type: 'heartbeat' | 'frozen'; leases: readonly LeaseId[]; waiting?: readonly LeaseId[] }
  /** `isSaved` is whether the worker saved a checkpoint at the reported progress. */
  | { type: 'progress'; lease: LeaseId; reached: ReportedCheckpoint; isSaved: boolean }
  /** The request for the last chunk of a checkpoint, and its answer. */
  | { type: 'fetch' | 'chunk'; lease: LeaseId }
  | { type: 'reveal'; leases: readonly LeaseId[] }
  | { type: 'recall'; leases: readonly LeaseId[] }
  | { type: 'receipts'; reveals: readonly RevealedResult[]; lost: readonly LeaseError[] }
  | { type: 'settle'; settlements: readonly Settlement[] }
  | { type: 'settled'; leases: readonly LeaseId[] }
)

/** The requests of docs/reference/protocol.md, without signatures and encodings. */
export type Message = Readonly<
  | CampaignMessage
  /** A volunteer came online and connected to its requester. */
  | { type: 'hello' }
  /** A volunteer's connections closed. */
  | { type: 'closed' }
  | { type: 'drop'; leases: readonly LeaseId[] }
  | { type: 'revoked'; tokens: readonly string[] }
>

/** A message in transit. */
export interface Envelope {
  readonly from: NodeIndex
  readonly to: NodeIndex
  readonly message: Message
  /** When the message was first sent. */
  readonly since: Milliseconds
  /** The request that this message responds to. If this response is lost, the sender of the request is notified. */
  readonly request?: Envelope
}

/** The virtual clock, timers, network and randomness of a simulated node. */
export interface NodeEnvironment {
  /** Time since the start of the run. */
  readonly now: Milliseconds
  readonly random: SeededRandom
  readonly checker: InvariantChecker
  /** From this time on, no faults are injected and no campaign starts. Volunteers still start and stop using their machines. */
  readonly faultsEnd: Milliseconds
  /** Undefined unless long tasks are simulated. */
  readonly longTasks: LongTasksInit | undefined
  readonly hasBuffers: boolean
  readonly heartbeats: HeartbeatTiming
  /** The current id of a volunteer. */
  nameOf(nodeIndex: NodeIndex): NodeId
  /** Whether a member of the coalition gives a wrong result for this task. */
  coalitionLies(campaign: CampaignId, task: number): boolean
  /** Records that the requester exposed a node as a liar, rightly or not. A coalition member then takes a new identity. */
  exposed(node: NodeId): void
  /** Sends a request. If no response can arrive, the request is returned to its sender. */
  send(from: NodeIndex, to: NodeIndex, message: Message, since?: Milliseconds): void
  /** Responds to a request. A null message sends only an acknowledgement. */
  answer(request: Envelope, message: Message | null): void
  schedule(after: Milliseconds, event: EventKind, nodeIndex: NodeIndex, detail?: unknown): void
}

/** The kinds of event, with the names and numbers that the event log uses. */
export const EVENT_KINDS = {
  /** A message is delivered. */
  arrived: 0,
  /** A request failed and is returned to its sender. */
  returned: 1,
  // Events of a volunteer's machine.
  switched: 2,
  person: 3,
  computed: 4,
  beat: 5,
  consent: 6,
  // Events of a requester.
  turn: 7,
  written: 8,
  sweep: 9,
  crash: 10,
  // Faults injected into a group.
  kill: 11,
  revocation: 12,
  // The connections of a sleeping volunteer time out.
  missed: 13,
  // A requester has had time to download all but the last chunk of a checkpoint.
  downloaded: 14,
  // A requester has finished running a task itself.
  refereed: 15,
  // An exposed member of the coalition returns under a new name.
  renamed: 16,
} as const
export type EventKind = (typeof EVENT_KINDS)[keyof typeof EVENT_KINDS]

/** The wall-clock time at the start of a run: noon UTC. */
export const START_TIME: Timestamp = Date.UTC(2026, 5, 1, 12)

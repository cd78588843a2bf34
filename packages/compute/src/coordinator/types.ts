import type { Digest, LeaseId, Milliseconds, NodeId } from '@askee/core'
import type { EngineDescription } from '@askee/sandbox'
import type { TrapCode } from '@askee/wasm'

/** The checker's verdict on a result; `none` if it produced no verdict. */
export type CheckerVerdict = 'right' | 'wrong' | 'none'

/** The two leases whose results differ. */
export type DisputingLeasePair = readonly [LeaseId, LeaseId]

export interface DisputeOutcome {
  /** Leases whose nodes signed a state or result that the task does not produce, each with its fraud proof. */
  readonly guilty: readonly { readonly lease: LeaseId; readonly proof: Digest }[]
  /** Leases whose nodes did not respond, with the reason. */
  readonly silent: readonly { readonly lease: LeaseId; readonly reason: string }[]
}

/** The WebAssembly engine that a node reports. The requester cannot verify it. */
export type EngineName = EngineDescription['engine']

/** Settings for accepting unreplicated results from trusted nodes. */
export interface AdaptivePolicy {
  /** The secret that selects results to spot-check (32 bytes, hexadecimal). The manifest's nonce is derived from this secret. */
  readonly secret: string
  /** Maximum number of unreplicated, undecided tasks at a time. */
  readonly provisional: number
}

/** Settings of a campaign whose requester settles disagreements by running tasks itself. */
export interface RefereePolicy {
  /** The secret that selects results to audit: 32 bytes in hexadecimal. */
  readonly secret: string
  /** The share of the campaign's computations that the requester may do itself, from 0 to 1. */
  readonly share: number
}

export interface RefereeState {
  /** Number of tasks that the referee has computed. */
  computed: number
  cpuTime: Milliseconds
  /** Number of referee runs that were audits. */
  audits?: number
  failures?: number
  /** Number of referee runs beyond the budget. These runs share a small fixed allowance of CPU time. */
  shortRuns?: number
  /** Number of leases in the campaign whose nodes have committed to a result. */
  answers: number
  /** Number of audits that were given to volunteers. */
  volunteerAudits: number
  /** The current run. The referee runs one task at a time, because exposing one liar often settles other disputes too. */
  running?: RefereeRun
  /** Set once several nodes have been proven to give the same wrong answer, or to lie after earning trust. */
  hasConspiracy?: true
  /** The index of the next accepted result to re-examine after a node came under suspicion; absent when there is none. */
  reviewFrom?: number
  /** Set if another node came under suspicion during the re-examination, which must then be repeated. */
  repeatsReview?: true
  /** Set while there are more disputes than the referee can run in time. Volunteers settle those that find it busy. */
  isOverloaded?: true
  /** The last task that the referee computed. It serves as the probe (see `probes.ts`). */
  probeTask?: number
  /** Set once a volunteer took over an audit that was drawn for the referee, because the referee was busy. */
  hasDelegatedAudit?: true
}

export interface RefereeRun {
  readonly task: number
  /** Set only for a run beyond the referee's budget: the CPU time that the run may use. */
  readonly timeLimit?: Milliseconds
}

/** The result of a task in the requester's own sandbox. */
export interface RefereeResult {
  readonly vote: Vote
  readonly engine: EngineName
}

/** The parts of a result that replicas must agree on. */
export interface Vote {
  readonly output: Digest
  readonly trap: TrapCode | null
  /** Fuel used, as a decimal string. */
  readonly fuel: string
}

/** Names a part of the state that is written as one record of the journal. */
export type StateRecordKey =
  | 'campaign'
  | `task/${number}`
  | `lease/${LeaseId}`
  | `node/${NodeId}`
  | `settlement/${LeaseId}`
  | `credit/${NodeId}`
  | `confirmed/${NodeId}`
  | `accusation/${number}`

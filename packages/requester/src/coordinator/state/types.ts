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

/** The parameters that a verification policy sets for a campaign. */
export interface VerificationPlan {
  /** The number of replicas that a task starts with. */
  readonly replicas: number
  /** The usual number of replicas when all nodes agree. The referee's budget is a share of them. */
  readonly expectedReplicas: number
  /** How many nodes must report the same checkpoint before other nodes may resume from it. */
  readonly checkpointQuorum: number
  /** With a referee: the probability that a volunteer audits a result. */
  readonly auditRate: number
  /** With a referee: whether reveals and decisions wait briefly for a task's remaining replicas. */
  readonly awaitsStragglers: boolean
  /** With a referee: whether even short tasks are disputed by comparing traces, rather than by running them again. */
  readonly prefersBisection: boolean
  /** With a referee: whether the researcher's own nodes compute tasks alone (see `own-nodes.ts`). */
  readonly trustsOwnNodes: boolean
}

/** Settings for accepting unreplicated results from trusted nodes. */
export interface AdaptiveSettings {
  /** The secret that selects results to spot-check (32 bytes, hexadecimal). The manifest's nonce is derived from this secret. */
  readonly secret: string
  /** Maximum number of unreplicated, undecided tasks at a time. */
  readonly provisional: number
}

/** Settings of a campaign whose requester settles disagreements by running tasks itself. */
export interface RefereeSettings {
  /** The secret that selects results to audit: 32 bytes in hexadecimal. */
  readonly secret: string
  /** The share of the campaign's computations that the requester may do itself, from 0 to 1. */
  readonly share: number
}

export interface RefereeState {
  /** Number of tasks that the referee has computed. */
  readonly computed: number
  readonly cpuTime: Milliseconds
  /** Number of referee runs that were audits. */
  readonly audits?: number
  readonly failures?: number
  /** Number of leases in the campaign whose nodes have committed to a result. */
  readonly answers: number
  /** Number of audits that were given to volunteers. */
  readonly volunteerAudits: number
  /** Number of audits that zone notices have added. */
  readonly extraAudits?: number
  /** The main run. Disputes and failures run one at a time, because one run often settles others too. */
  readonly running?: RefereeRun
  /** The tasks that the referee audits beside it. */
  readonly parallel?: readonly number[]
  /** How many of the campaign's tasks the requester's machine can run at once. Default 1. */
  readonly slots?: number
  /** Set once several nodes have been proven to give the same wrong answer, or to lie after earning trust. */
  readonly hasConspiracy?: true
  /** The sites of which a node has given a wrong result. */
  readonly faultySites?: readonly NodeId[]
  /** The index of the next accepted result to re-examine after a node came under suspicion; absent when there is none. */
  readonly reviewFrom?: number
  /** Set if another node came under suspicion during the re-examination, which must then be repeated. */
  readonly repeatsReview?: true
  /** Set while there are more disputes than the referee can run in time. Volunteers settle those that find it busy. */
  readonly isOverloaded?: true
  /** The last task that the referee computed. It serves as the probe (see `probes.ts`). */
  readonly probeTask?: number
  /** Set once a volunteer took over an audit that was drawn for the referee, because the referee was busy. */
  readonly hasDelegatedAudit?: true
  /** What the referee found when it last ran a task that volunteers had reported as failing. */
  readonly lastFailureReport?: 'confirmed' | 'refuted'
  /** Number of runs that confirmed a failure. */
  readonly confirmedFailures?: number
}

export interface RefereeRun {
  readonly task: number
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

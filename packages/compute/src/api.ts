import type { TaskKind } from '@askee/consent'
import type {
  CampaignId,
  Digest,
  Fuel,
  LeaseId,
  Milliseconds,
  NodeId,
  Startable,
  TaskId,
  Timestamp,
} from '@askee/core'
import type { TaskResult } from '@askee/sandbox'
import type { EngineName, EnginePolicy } from './coordinator/engines.ts'
import type { FailureCause, TaskFailure } from './coordinator/failures.ts'
import type { Volunteers } from './coordinator/volunteers.ts'

export type { EngineName, EnginePolicy, FailureCause, TaskFailure, Volunteers }

/**
 * - `strict`: 2f+1 nodes compute each task
 * - `adaptive`: f+1 do, and more where they differ. One does when this requester trusts it: its result is provisional until the
 *   same node has passed later checks, and computed again when it fails one
 */
export type Assurance = 'strict' | 'adaptive'

/** What the tasks of a campaign may use, each. */
export interface TaskResources {
  readonly fuel: Fuel
  readonly memoryBytes: number
  readonly outputBytes: number
  /** CPU time. Older nodes count time on the clock. */
  readonly wallTime: Milliseconds
}

/** What a requester asks for. The requester's node turns it into a signed manifest. */
export interface CampaignSpec {
  /** In plain words, shown to people. */
  readonly purpose: string
  readonly kind: TaskKind
  /** The module as written, not instrumented. */
  readonly module: Uint8Array
  /** One task an input, in order. */
  readonly inputs: readonly Uint8Array[]
  readonly resources: TaskResources
  /** Faulty nodes tolerated per task: 2f+1 replicas, f+1 equal results decide. */
  readonly f: number
  /** Whether results must come from nodes with different engines; default `any`. */
  readonly engines?: EnginePolicy
  /** Default `strict`. */
  readonly assurance?: Assurance
  /** With `adaptive`: results that may be provisional at a time; default 1,000. With 0 all come from f+1 nodes. */
  readonly provisional?: number
  /**
   * A module that looks at each answer on this machine: one that it finds right is final, and one node computes each task. Excludes
   * `adaptive` and `diverse`. See docs/checkers.md.
   */
  readonly check?: Uint8Array
  /**
   * `factors`: each input is a number, the module finds a factor of it, and the result is a proof that its node knows one, not the factor.
   * Else as `check`, which it excludes.
   */
  readonly prove?: 'factors'
  /** Only nodes that sign that they contain tasks, in the requester's version of Askee or a newer one. Default: any. */
  readonly claims?: boolean
  /** Time until the campaign expires; at most 90 days. */
  readonly deadline: Milliseconds
  /** `progress`: `deadline` starts again whenever a task advances, for at most 90 days in all. Default `submission`. */
  readonly deadlineFrom?: 'submission' | 'progress'
  /** `ceilings`: volunteers who allow less memory or time than `resources` still get the tasks that fit. Default `required`. */
  readonly limits?: 'required' | 'ceilings'
  /**
   * With `ceilings`: the limits that older volunteers, which cannot treat limits as ceilings, must allow. The memory applies only to
   * modules with a memory guard. Default: `resources`, with at most the 1 GiB that they accept.
   */
  readonly baseline?: Pick<TaskResources, 'memoryBytes' | 'wallTime'>
  /** 0 to 1, of the requester's own evidence: the lower bound of how often a node agreed with the decision. */
  readonly minReputation: number
}

/** A request whose inputs are bytes, or digests of blocks that this node's store holds. */
export interface CampaignRequest extends Omit<CampaignSpec, 'inputs'> {
  readonly inputs: readonly (Uint8Array | Digest)[]
}

export type TaskState = 'pending' | 'running' | 'accepted' | 'undecidable'

export interface TaskReport {
  readonly id: TaskId
  readonly index: number
  readonly state: TaskState
  /** The accepted result. */
  readonly result: TaskResult | null
  /** Whether there is a result that one trusted node alone vouches for. */
  readonly provisional: boolean
  /** Whether the campaign's checker found the result right; else equal answers decided. */
  readonly checked: boolean
  /** Leases handed out for this task so far. */
  readonly replicas: number
  /** Votes for the accepted result by the engine that their nodes say they have; empty without a result. */
  readonly engines: Readonly<Partial<Record<EngineName, number>>>
  /** Why it is undecidable, in words. */
  readonly reason: string | null
  /** Present while a task without a result has failed somewhere. The failure is final once the task is undecidable. */
  readonly failure?: TaskFailure
  /** Present once an undecided task has run for some seconds. */
  readonly progress?: TaskProgress
  /** CPU time of the accepted result, if a volunteer reported it. */
  readonly cpuTimeMs?: Milliseconds
}

/** How far the most advanced replica of a task is, as volunteers report it. Fuel is decimal. */
export interface TaskProgress {
  readonly cpuTimeMs: Milliseconds
  readonly fuel: string
  /** Replicas whose volunteers are connected and not frozen. */
  readonly running: number
  /** The checkpoint from which another volunteer would resume. */
  readonly checkpoint?: { readonly cpuTimeMs: Milliseconds; readonly fuel: string; readonly bytes: number }
}

/** A task without its output: what it takes does not grow with results. */
export interface TaskOverview extends Omit<TaskReport, 'result'> {
  /** The accepted result; `output` names the bytes. */
  readonly result: (Omit<TaskResult, 'output'> & { readonly output: Digest }) | null
}

/** Something a node provably did wrong in this campaign. */
export interface Accusation {
  readonly node: NodeId
  readonly task: TaskId
  readonly lease: LeaseId
  /** `wrong-result`: outvoted by f+1 equal results, or proven wrong. `broken-commitment`: revealed other than it committed to. */
  readonly offence: 'wrong-result' | 'broken-commitment'
  /** The signed documents that show it. */
  readonly evidence: readonly Uint8Array[]
  /** Names the proof that the answer is wrong, for anybody who has nothing else (`Requester.proof`); missing where others outvoted it. */
  readonly proof?: Digest
}

export interface CampaignReport {
  readonly id: CampaignId
  readonly purpose: string
  readonly kind: TaskKind
  readonly state: 'running' | 'finished' | 'expired' | 'cancelled'
  /** Why its requester cancelled it, in its words; null when it did not. */
  readonly cancelled: string | null
  /** Who offered themselves so far. */
  readonly volunteers: Volunteers
  readonly f: number
  readonly engines: EnginePolicy
  /** `checked`: the requester's checker decides. */
  readonly assurance: Assurance | 'checked'
  readonly tasks: readonly TaskReport[]
  readonly accused: readonly Accusation[]
  /** Agreed fuel credited to each node. */
  readonly credit: ReadonlyMap<NodeId, Fuel>
  readonly submitted: Timestamp
}

export interface CampaignOverview extends Omit<CampaignReport, 'tasks'> {
  readonly tasks: readonly TaskOverview[]
}

/** What happened, for progress displays. Small: never carries results. */
export type CampaignEvent =
  | { readonly type: 'offer'; readonly campaign: CampaignId; readonly node: NodeId }
  | { readonly type: 'assigned'; readonly campaign: CampaignId; readonly task: TaskId; readonly node: NodeId }
  | {
      readonly type: 'committed'
      readonly campaign: CampaignId
      readonly task: TaskId
      readonly node: NodeId
    }
  | { readonly type: 'accepted'; readonly campaign: CampaignId; readonly task: TaskId }
  | {
      readonly type: 'undecidable'
      readonly campaign: CampaignId
      readonly task: TaskId
      readonly reason: string
    }
  /** Enough others gave the same result as this node. */
  | { readonly type: 'agreed'; readonly campaign: CampaignId; readonly node: NodeId }
  | { readonly type: 'accused'; readonly campaign: CampaignId; readonly accusation: Accusation }
  | {
      readonly type: 'lease-lost'
      readonly campaign: CampaignId
      readonly task: TaskId
      readonly node: NodeId
      readonly reason: string
    }
  | { readonly type: 'finished'; readonly campaign: CampaignId }

/** A campaign in a list. */
export interface CampaignSummary
  extends Pick<CampaignReport, 'id' | 'purpose' | 'state' | 'cancelled' | 'submitted' | 'volunteers'> {
  readonly tasks: number
  readonly accepted: number
  /** Results that one trusted node alone vouches for; they are not accepted yet. */
  readonly provisional: number
  /** Answers that its checker did not find right, of tasks without a result. */
  readonly refused: number
  readonly undecided: number
  /** Of the undecided tasks: those that ended with a failure. Missing when 0. */
  readonly failed?: number
  /** The failure of the first task that has one, final or not. */
  readonly failure?: TaskFailure
  /** Progress of the most advanced undecided task. */
  readonly progress?: TaskProgress
}

/** The requester's side: publishes campaigns and decides their results. */
export interface Requester extends Startable {
  /**
   * Admits the module, signs and journals the campaign, and announces it.
   * @throws AskeeError `wasm/*` when the module is refused, `compute/spec` when the request is out of range, `blocks/full`
   *   when module and inputs do not fit into the block store together, `compute/unknown-input`
   */
  submit(request: CampaignRequest): Promise<CampaignId>
  /** All campaigns, newest first. */
  list(): readonly CampaignSummary[]
  /**
   * The campaign of this id, or the only one whose id begins with these at least four characters.
   * @throws AskeeError `compute/unknown-campaign`, `compute/ambiguous-campaign` naming those that it could be
   */
  find(id: string): CampaignId
  /**
   * Ends a campaign: its undecided tasks get no result, workers are told to stop and forget. Resolves when that is on disk;
   * accepted results stay. Cancelling it again changes nothing.
   * @throws AskeeError `compute/unknown-campaign`, `compute/over` when nothing of it is undecided, `compute/journal`
   */
  cancel(id: CampaignId, reason: string): Promise<void>
  /**
   * With every output in memory: for campaigns whose results are small.
   * @throws AskeeError `compute/unknown-campaign`, `compute/large-results` when one is a file of its own: `wait` reads these too
   */
  report(id: CampaignId): CampaignReport
  /** @throws AskeeError `compute/unknown-campaign` */
  overview(id: CampaignId): Promise<CampaignOverview>
  /** One task of a campaign that is under way. Constant time. @throws AskeeError `compute/unknown-campaign`, `compute/unknown-task` */
  task(id: CampaignId, index: number): TaskOverview
  /** The bytes of an accepted result, or undefined when the campaign has none of that digest. */
  output(id: CampaignId, digest: Digest): Promise<Uint8Array | undefined>
  /** What shows anybody that an accused node lied; undefined where there is no such proof. */
  proof(id: CampaignId, digest: Digest): Uint8Array | undefined
  /** How many they are; reads none of them. */
  outputSize(id: CampaignId, digest: Digest): Promise<number | undefined>
  /** Resolves when the campaign is finished, expired or cancelled. */
  ended(id: CampaignId, signal?: AbortSignal): Promise<void>
  /** The report once it has ended. */
  wait(id: CampaignId, signal?: AbortSignal): Promise<CampaignReport>
  onEvent(listener: (event: CampaignEvent) => void): () => void
  /** What campaigns need beside the journal, as it is now: blocks of those that run, and results that are files of their own. */
  needs(): { readonly blocks: readonly Digest[]; readonly results: readonly Digest[] }
  /**
   * Whether `peer` may have this block from here: it is registered, with a consent that is live, in a running campaign
   * of which this is the module, the list of inputs or an input. Constant time.
   */
  mayFetch(peer: NodeId, digest: Digest): boolean
}

/** The volunteer's side: offers itself for campaigns that a consent covers, and does the work. */
export interface Worker extends Startable {
  status(): WorkerStatus
  /** Whether `peer` may have this block from here: it asked for the work whose output this is. Constant time. */
  mayFetch(peer: NodeId, digest: Digest): boolean
  /**
   * Resolves when so many bytes of a block that `peer` may have may go to it under the consent that it is held under.
   * @throws AskeeError `mesh/rate-limited` when that would take long: the peer asks again
   */
  paceServing(peer: NodeId, digest: Digest, bytes: number, signal?: AbortSignal): Promise<void>
  /** Whether this node announced work lately that no consent here covers. */
  hasUncovered(requester: NodeId): boolean
  /** Of all processors, in per cent: what all tasks together take now, and may. */
  processorUse(): { readonly used: number; readonly allowed: number }
  /** @param consents all tokens of one consent, the newest first */
  use(consents: readonly string[]): Promise<ConsentUse>
  /** What a consent, named by any of its tokens, takes on disk and may take; undefined when nothing is counted for it. */
  storageUse(consent: string): Promise<StorageUse | undefined>
  /**
   * What may be done from now on, until the next call. What may not any more is given back at once, and its requester told as of a
   * suspended consent; results that are done stay, and are shown when they are asked for.
   */
  admit(work: AdmittedWork): void
  /**
   * Share of all processors that all tasks together may take from now on, in per cent; at first 100. Not kept where the system cannot
   * freeze a task.
   */
  limit(percent: number): void
  /** So many tasks run at once from now on, at least 1. Those that run already go on. */
  setSlots(slots: number): void
  /** Resolves when nothing that was begun under these consents runs any more: every process of it is gone. */
  untilStopped(consents: readonly string[]): Promise<void>
  /** @deprecated Use `untilStopped`. */
  quiet(consents: readonly string[]): Promise<void>
}

/** What the work under one consent takes now. */
export interface ConsentUse {
  /** Of the task that takes most: per cent of one processor, and memory. */
  readonly processor: number
  readonly memoryBytes: number
  /** Of all its work together. */
  readonly storageBytes: number
  readonly bytesPerSecond: number
}

/**
 * - `begun`: what has begun comes to its end, and nothing else is taken
 * - `frozen`: what runs stands still until the next call, and nothing else is taken
 */
export type AdmittedWork = 'all' | 'begun' | 'frozen' | 'nothing'

/** Disk of one consent. Bytes, whole pages of the file system included. */
export interface StorageUse {
  readonly used: number
  readonly allowed: number
}

export interface WorkerStatus {
  readonly slots: number
  readonly leases: readonly {
    readonly lease: LeaseId
    readonly campaign: CampaignId
    readonly task: TaskId
    readonly requester: NodeId
    readonly consent: string
    readonly module: Digest
    /** Of the campaign, as its requester states them. */
    readonly purpose: string
    readonly kind: TaskKind
    readonly state: 'queued' | 'fetching' | 'running' | 'committed' | 'revealed'
    readonly since: Timestamp
    /** Longest time that the task may run. */
    readonly wallTime: Milliseconds
    /** When it will have run so long; null while it does not run. */
    readonly ends: Timestamp | null
  }[]
  readonly completed: number
  /** Tasks that failed here; neither those that a consent ended nor those that had not begun in time. */
  readonly failed: number
  readonly refused: number
  /** Processor time of all tasks, by requester, over restarts. */
  readonly worked: ReadonlyMap<NodeId, Milliseconds>
  /** Agreed fuel, by requester, as the requesters' signed settlements say. */
  readonly credit: ReadonlyMap<NodeId, Fuel>
}

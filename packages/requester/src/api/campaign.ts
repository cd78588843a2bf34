import type { AdmissionMode } from '@askee/compute-protocol/admission'
import type { EnginePolicy } from '@askee/compute-protocol/engine-policy'
import type { FailureCause } from '@askee/compute-protocol/failure-codes'
import type { ImageRef } from '@askee/compute-protocol/shared-image'
import type { TaskKind } from '@askee/consent'
import type { CampaignId, Digest, Fuel, LeaseId, Milliseconds, NodeId, TaskId, Timestamp } from '@askee/core'
import type { TaskResult } from '@askee/sandbox'
import type { VerificationStats } from '../coordinator/confidence.ts'
import type { TaskFailure } from '../coordinator/leases/failures.ts'
import type { VolunteerCounts } from '../coordinator/leases/volunteers.ts'
import type { EngineName } from '../coordinator/state/types.ts'
import type { CampaignCalls } from './calls.ts'
import type { VolunteerProblem } from './waits.ts'

export type {
  EngineName,
  EnginePolicy,
  FailureCause,
  TaskFailure,
  VerificationStats as Confidence,
  VolunteerCounts as Volunteers,
}

/**
 * How results are verified.
 * - `strict`: 2f+1 nodes compute each task.
 * - `audited`: f+1 nodes compute each task, and a random sample of the results is computed once more.
 * - `adaptive`: f+1 nodes compute each task, and more if their results differ. A trusted node may compute a task alone. Its
 *   result is provisional: it becomes final if the node passes later spot checks, and is otherwise recomputed.
 */
export type AssuranceMode = 'strict' | 'audited' | 'adaptive'

export interface TaskResources {
  readonly fuel: Fuel
  readonly memoryBytes: number
  readonly outputBytes: number
  /** CPU time limit of one task, despite the name. */
  readonly wallTime: Milliseconds
}

/** Labels by which the researcher recognizes a campaign. They are never sent to volunteers. */
export interface JobLabels {
  /** The id of the job's first campaign, in each later one. They inherit the job's name, owner, priority and hold. */
  readonly id?: string
  readonly name?: string
  readonly owner?: string
  readonly program?: string
  readonly outputDir?: string
  /** `program`: outputs are in the encoding of @askee/wasi. `task`: they are plain bytes. Default: `program`. */
  readonly format?: 'program' | 'task'
  /** Nonzero exit codes that count as success. */
  readonly okExit?: number[]
  /** The job is cancelled when this many of its tasks have failed. Default 0: never. */
  readonly maxFailures?: number
  /** The number of tasks that the client will send in later campaigns of the job. */
  readonly unsent?: number
  /** The id of the first job in a series: jobs that one script has sent with overlapping lists of items. */
  readonly series?: string
  /** When a run of the script last began or continued the job, in milliseconds since 1970. */
  readonly lastRun?: number
  /** In a job's first campaign: the run that last began or continued the job, and the path of its script. */
  readonly run?: string
  readonly script?: string
  /** Set once a script has received the results, if `some` or `all` of its values depend on the date. */
  readonly receivedDates?: 'some' | 'all'
  /** Null once the sender's computer has looked up all that the tasks have missed. */
  readonly unchecked?: Sender | null
  /** The difference from a native run that has stopped the job. Empty once it no longer stands. */
  readonly difference?: string
}

/** What a campaign's sender has sent and declared absent. The requester only stores it. */
interface Sender {
  readonly type: 'program' | 'script' | 'function'
  readonly root: string
  readonly folder: string
  readonly inode: number
  readonly files: string[]
  readonly absent: string[]
  readonly variables: string[]
}

/** Each task's name, or null if a later campaign of the job has a task with that name, which replaces it. */
export type TaskNames = readonly (string | null)[]

/** Each task's input and parameters, and its position in the job's table of results. The requester only stores them. */
export interface TaskRows {
  readonly parameters: string[]
  readonly rows: { position: number; input: string | null; cells: string[] }[]
}

/** Why the researcher's computer does not accept a result on which the volunteers agree. Its task counts as failed. */
export interface Rejection {
  /** The place of a function's call in its task. Default: the whole task. */
  readonly call?: number | undefined
  readonly reason: string
}

/** A change to what is recorded about a campaign. Omitted fields and labels stay as they are. */
export interface CampaignAnnotation {
  readonly job?: JobLabels
  readonly taskNames?: TaskNames
  /** A reason of null withdraws a rejection. */
  readonly rejections?: readonly { task: number; call?: number | undefined; reason: string | null }[]
  /** Whether the user has all results. Ignored while the campaign runs. */
  readonly fetched?: boolean
}

/** Counts of a campaign's tasks, without those that were replaced. */
export interface TaskOutcomes {
  readonly tasks: number
  readonly succeeded: number
  /** Tasks that trapped, exited with an error, or exceeded a limit. */
  readonly failed: number
  /** Tasks with an output to fetch, whether they succeeded or not. */
  readonly outputs: number
}

/** Why results cannot be stored. */
export type StorageProblem = 'disk-full' | 'disk-error' | 'storage-limit'
export type StallCause = StorageProblem | 'held' | 'no-volunteers' | 'few-volunteers' | 'volunteers-paused'

/** A campaign's place in its requester's queue. */
export interface CampaignSchedule {
  /** Volunteers run this requester's campaigns of higher priority first. Default 0. */
  readonly priority?: number
  /** While a campaign is held, its begun tasks finish and no other starts. Its state stays `running`. */
  readonly held?: boolean
}

/** A change to a running campaign. A setting of the verification that is not below the present one is ignored. */
export interface CampaignChange extends CampaignSchedule {
  readonly f?: number
  readonly engines?: EnginePolicy
}

/** Work that has to be repeated although no task failed. The figures rest on volunteers' reports. */
export interface LostWork {
  /** How often a replica lost its progress, and the CPU time that this cost. */
  readonly replicas: number
  readonly cpuTimeMs: Milliseconds
  /** How many checkpoints could not be saved or downloaded, and the error code of the last one. */
  readonly checkpoints: number
  readonly checkpointCode?: string
}

/** The fields that reports and summaries share for a view of the queue. A field with its default value is absent. */
export interface QueueEntry extends CampaignSchedule {
  readonly job?: JobLabels
  /** Who may take part. Default: as in the job's earlier campaigns, or else the project's mode at any moment. */
  readonly admission?: AdmissionMode
  readonly lost?: LostWork
  /** Why a running campaign cannot advance. */
  readonly stalled?: StallCause
  /** Up to 100 blocks of its program or data that were damaged on the agent's disk. Their tasks wait until they are sent again. */
  readonly lostBlocks?: string[]
  /** Number of tasks that none of the present volunteers can finish. */
  readonly stranded?: number
  /** Why volunteers refuse or fail its tasks. */
  readonly problems?: VolunteerProblem[]
  /** Number of tasks whose answer waits for another vote. */
  readonly answered?: number
}

/** The parameters of a campaign. The requester's node turns them into a signed manifest. */
export interface CampaignSpec extends Pick<QueueEntry, 'job' | 'priority' | 'held' | 'admission'> {
  /** A plain-language description that is shown to volunteers. */
  readonly purpose: string
  readonly kind: TaskKind
  /** The original WebAssembly module, before instrumentation. */
  readonly module: Uint8Array
  /** One input per task, in task order. */
  readonly inputs: readonly Uint8Array[]
  /** Reference to data that every task can read, as returned by `storeImage`. */
  readonly shared?: ImageRef
  readonly resources: TaskResources
  /** How many faulty nodes are tolerated for each task. A task gets up to 2f+1 replicas, and f+1 equal results decide it. */
  readonly f: number
  /** Whether matching results must come from different WebAssembly engines. Default `any`. */
  readonly engines?: EnginePolicy
  /** Default `strict`. */
  readonly assurance?: AssuranceMode
  /** Whether the requester, rather than a majority, settles disagreements and audits results. Default true. */
  readonly referee?: boolean
  /** The percentage of the campaign's computations that the referee may run itself. Default 3. */
  readonly refereeBudget?: number
  /** How many results may be provisional at once in an `adaptive` campaign. Default 1,000; with 0 all need f+1 nodes. */
  readonly provisional?: number
  /**
   * A checker module that verifies each result on the requester's machine. One node computes each task, and a result
   * that passes is final. Cannot be combined with `adaptive` or `diverse`. See docs/researchers/checkers.md.
   */
  readonly check?: Uint8Array
  /**
   * With `factors`, each input is a number and the module finds a factor of it. The result is a zero-knowledge proof that the
   * node knows a factor. As with `check`, one node computes each task and a valid result is final. Cannot be combined with
   * `check`.
   */
  readonly prove?: 'factors'
  /**
   * Whether nodes must sign a claim about their software to get tasks. The claim must state that the node uses the native
   * sandbox, and the requester's version of Askee or a newer one. Default false.
   */
  readonly claims?: boolean
  /** Time until the campaign expires; at most 90 days. */
  readonly deadline: Milliseconds
  /**
   * What `deadline` counts from. With `progress` it restarts whenever a task advances, for at most 90 days in total.
   * Default `submission`.
   */
  readonly deadlineFrom?: 'submission' | 'progress'
  /**
   * Whether a volunteer must allow all of `resources` to take part (`required`, the default). With `ceilings`, a volunteer that
   * allows less memory or time still gets the tasks that fit within its limits.
   */
  readonly limits?: 'required' | 'ceilings'
  /**
   * With `limits: 'ceilings'`: the fixed limits for volunteers whose version of Askee is too old to support ceilings. Such a
   * volunteer must allow these limits in full. The memory limit applies only to modules with a memory guard. The default is
   * `resources` with at most 1 GiB of memory, the most that those versions accept.
   */
  readonly baseline?: Pick<TaskResources, 'memoryBytes' | 'wallTime'>
  /**
   * Minimum reputation of a volunteer, from 0 to 1. Reputation is a lower confidence bound on the fraction of the volunteer's
   * results that matched the accepted result.
   */
  readonly minReputation: number
}

/** A campaign spec whose inputs may also be digests of blocks in this node's store. */
export interface CampaignRequest extends Omit<CampaignSpec, 'inputs' | 'module'> {
  readonly module: Uint8Array | Digest
  readonly inputs: readonly (Uint8Array | Digest)[]
  /**
   * Makes the request safe to repeat. If a request with this key has created a campaign or is doing so, `submit` returns that
   * campaign's id and ignores the other fields, also after a restart. The key is never sent to volunteers.
   */
  readonly idempotencyKey?: string
  readonly taskRows?: TaskRows
  readonly taskNames?: TaskNames
  readonly calls?: CampaignCalls
}

export type TaskState = 'pending' | 'running' | 'accepted' | 'undecidable'

export interface TaskReport {
  readonly id: TaskId
  readonly index: number
  readonly state: TaskState
  /** The accepted result. */
  readonly result: TaskResult | null
  /** Whether the task has a result from a single trusted node that is not final yet. */
  readonly provisional: boolean
  /** Set if the task is open and has an answer, and no volunteer computes it now. */
  readonly answered?: true
  /** Whether the campaign's checker, rather than a vote, accepted the result. */
  readonly checked: boolean
  /** Number of leases issued for this task so far, without those that were recalled before they started. */
  readonly replicas: number
  /** Votes for the accepted result, counted by each node's self-reported engine. Empty without a result. */
  readonly engines: Readonly<Partial<Record<EngineName, number>>>
  /** A human-readable reason why the task is undecidable. */
  readonly reason: string | null
  /** Why the task failed on volunteers. May change until the task is undecidable. Absent once the task has a result. */
  readonly failure?: TaskFailure
  /** The task's progress. Present only while the task is undecided and has run for at least a few seconds. */
  readonly progress?: TaskProgress
  /** CPU time of the accepted result, if a volunteer reported it. */
  readonly cpuTimeMs?: Milliseconds
  /** The highest `f` that the result satisfies. Absent without a result. */
  readonly tolerates?: number
  /** The campaign's verification, if it was lowered after its submission. */
  readonly lowered?: { readonly f: number; readonly engines?: string | undefined }
  /** Set if the result rests on one of the researcher's own machines alone. */
  readonly own?: true
  /** Set if the result replaced a wrong one that had been accepted. */
  readonly corrected?: true
  /** Set if the task's accepted result was withdrawn and the task ended as undecidable. */
  readonly withdrawn?: true
}

/** Progress of a task's most advanced replica, as reported by volunteers. Fuel amounts are decimal strings. */
export interface TaskProgress {
  readonly cpuTimeMs: Milliseconds
  readonly fuel: string
  /** Number of replicas whose volunteers are connected and not frozen. */
  readonly running: number
  /** The checkpoint from which another volunteer would resume. */
  readonly checkpoint?: { readonly cpuTimeMs: Milliseconds; readonly fuel: string; readonly bytes: number }
}

/** A task report without the output bytes, so its size does not depend on the result. */
export interface TaskOverview extends Omit<TaskReport, 'result'> {
  /** The accepted result, with the digest of the output in place of its bytes. */
  readonly result: (Omit<TaskResult, 'output'> & { readonly output: Digest }) | null
  readonly rejections?: Rejection[]
}

/** An accusation that a node misbehaved in this campaign, with the signed evidence. */
export interface Accusation {
  readonly node: NodeId
  readonly task: TaskId
  readonly lease: LeaseId
  /**
   * `wrong-result`: the node's result was proven wrong. In a campaign without a referee, f+1 equal results outvoted it.
   * `broken-commitment`: the result that the node revealed does not match its commitment.
   */
  readonly offence: 'wrong-result' | 'broken-commitment'
  /** The signed documents that prove the offence. */
  readonly evidence: readonly Uint8Array[]
  /** Digest of a self-contained fraud proof (see `Requester.proof`). */
  readonly proof?: Digest
  /** Set if the requester computed the task itself and got another result. */
  readonly refereed?: true
}

export interface CampaignReport extends QueueEntry {
  readonly id: CampaignId
  readonly purpose: string
  readonly kind: TaskKind
  readonly state: 'running' | 'finished' | 'expired' | 'cancelled'
  /** The reason given for cancelling the campaign, or null if it was not cancelled. */
  readonly cancelled: string | null
  /** The volunteers that have offered to work so far. */
  readonly volunteers: VolunteerCounts
  readonly f: number
  readonly engines: EnginePolicy
  /** `checked`: the requester's checker decides. */
  readonly assurance: AssuranceMode | 'checked'
  readonly resources: TaskResources
  /** Absent if the campaign has no referee. */
  readonly confidence?: VerificationStats
  readonly tasks: readonly TaskReport[]
  readonly accused: readonly Accusation[]
  /** The fuel credited to each node for its accepted results. */
  readonly credit: ReadonlyMap<NodeId, Fuel>
  readonly submitted: Timestamp
}

export interface CampaignOverview extends Omit<CampaignReport, 'tasks'> {
  readonly tasks: readonly TaskOverview[]
}

/** An event for progress displays. Events never carry results, so they stay small. */
export type CampaignEvent = { readonly campaign: CampaignId } & (
  | { readonly type: 'offer'; readonly node: NodeId }
  | { readonly type: 'assigned'; readonly task: TaskId; readonly node: NodeId }
  | { readonly type: 'committed'; readonly task: TaskId; readonly node: NodeId }
  /** A task's result was accepted. Emitted again if the task is reopened and recomputed. */
  | { readonly type: 'accepted'; readonly task: TaskId }
  /** An accepted result is in doubt. */
  | { readonly type: 'reopened'; readonly task: TaskId }
  | { readonly type: 'undecidable'; readonly task: TaskId; readonly reason: string }
  /** Enough other nodes returned the same result as this node. */
  | { readonly type: 'agreed'; readonly node: NodeId; readonly isProbe?: true }
  | { readonly type: 'accused'; readonly accusation: Accusation }
  | { readonly type: 'lease-lost'; readonly task: TaskId; readonly node: NodeId; readonly reason: string }
  | { readonly type: 'finished' }
)

export interface CampaignSummary
  extends QueueEntry,
    Pick<CampaignRequest, 'idempotencyKey'>,
    Pick<CampaignReport, 'id' | 'purpose' | 'state' | 'cancelled' | 'submitted' | 'volunteers'> {
  readonly tasks: number
  readonly accepted: number
  readonly outcomes: TaskOutcomes
  /** Absent if that time is unknown. */
  readonly ended?: Timestamp
  /** While the campaign runs: when it expires unless it advances, and when that period began. */
  readonly timeout?: { readonly since: Timestamp; readonly until: Timestamp }
  readonly fetched?: true
  /** Number of results from a single trusted node that are not accepted yet. */
  readonly provisional: number
  /** Number of results that the checker rejected, among tasks that have no accepted result. */
  readonly refused: number
  readonly undecided: number
  /** Number of results that were accepted, and are now in doubt and computed again. Absent when 0. */
  readonly doubted?: number
  /** Number of tasks that ended without a result after failing on a volunteer. Absent when 0. */
  readonly failed?: number
  /** The failure of the first task that has failed on a volunteer, even if that task may still be retried. */
  readonly failure?: TaskFailure
  /** Progress of the most advanced undecided task. */
  readonly progress?: TaskProgress
}

import type { AdmissionStatus, InheritedTotals, Standing } from '@askee/compute-protocol/admission'
import type { TransferStatus } from '@askee/compute-protocol/transfers'
import type { TaskKind, WorkRequest } from '@askee/consent'
import type {
  BlockProgress,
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

/** The volunteer's side: offers to work for campaigns that a consent covers, and runs their tasks. */
export interface Worker extends Startable {
  status(): WorkerStatus
  /** Calls the listener each time this node finishes a task. The returned function unsubscribes. */
  onCompleted(listener: (task: CompletedTask) => void): () => void
  /** Calls the listener for each result that a requester accepts or rejects. */
  onSettled(listener: (task: SettledTask) => void): () => void
  /** Whether `peer` may download this block. A requester may get its tasks' outputs; another volunteer may get shared data or a program. */
  mayFetch(peer: NodeId, digest: Digest): boolean
  /**
   * Resolves when the consent's bandwidth limit allows sending `bytes` of this block to `peer`.
   * @throws AskeeError `mesh/rate-limited` if the wait would be too long, or `mesh/paused`; the peer then retries
   */
  paceServing(peer: NodeId, digest: Digest, bytes: number, signal?: AbortSignal): Promise<void>
  /** Records that a piece of a block was sent to `peer`, or postponed. */
  onServing(peer: NodeId, digest: Digest, progress: BlockProgress): void
  /** The unfinished uploads and downloads. */
  transfers(): TransferStatus[]
  /** Makes large transfers wait once this many more bytes have been sent and received. There is no limit at first. */
  limitTransfers(bytes: number): void
  /** Estimates the progress of the running tasks. Queries their requesters, waiting a few seconds at most. */
  progress(): Promise<RunningTaskProgress[]>
  /** Whether the requester recently announced a campaign that no local consent covers. */
  hasUncovered(requester: NodeId): boolean
  /** What that campaign asks for. */
  uncoveredWork(requester: NodeId): WorkRequest | undefined
  /** Whether a connected requester admits this node. Undefined until it answers. */
  admissionOf(requester: NodeId): AdmissionStatus | undefined
  /** This node's standing with a connected requester. Undefined until it answers. */
  standingWith(requester: NodeId): Standing | undefined
  /** That standing, unless it is `admitted`. Cheap enough to poll. */
  restrictionBy(requester: NodeId): Standing | undefined
  /** Presents this node's credentials to its requesters now, because they have changed. */
  presentCredentials(): void
  /** Registers a listener for each answer of a requester to this node's application. */
  onListed(listener: (requester: NodeId) => void): () => void
  /** Registers a listener for each report of what a requester has credited to this personality's earlier nodes. */
  onInherited(listener: (requester: NodeId, totals: InheritedTotals) => void): () => void
  /** Current and allowed CPU use of all tasks together, as a percentage of all CPUs. */
  processorUse(): { readonly used: number; readonly allowed: number }
  /**
   * Current resource use under one consent.
   * @param consents all tokens of the consent, newest first
   */
  use(consents: readonly string[]): Promise<ConsentResourceUsage>
  /** Disk use and limit of the consent that a token belongs to, or undefined if the consent is unknown. */
  storageUse(consent: string): Promise<ConsentStorageUsage | undefined>
  /**
   * Sets which work is allowed from now on. Tasks that are no longer allowed stop at once. Retained leases stay queued;
   * the others are handed back as if the consent were suspended. Finished results are kept. Small ones are
   * delivered at every level, and large ones only at `all` and `begun`.
   */
  admit(work: AllowedWorkLevel): void
  /** Limits all tasks together to a percentage of all CPUs (initially 100), if the system can freeze tasks. */
  limit(percent: number): void
  /**
   * Sets the highest number of concurrent tasks, at least 1. Tasks that are already running continue.
   * @param memoryBytes the memory of all tasks together, by default unlimited. The newest are suspended while they exceed it.
   */
  setSlots(slots: number, memoryBytes?: number): void
  /** The bytes sent and received under all consents since the worker was created. */
  transferredBytes(): number
  /** Resolves when every process started under these consents has exited. */
  untilStopped(consents: readonly string[]): Promise<void>
}

export type CompletedTask = Pick<SettledTask, 'requester' | 'campaign' | 'task'> & {
  readonly purpose: string
}

export interface SettledTask {
  readonly requester: NodeId
  readonly campaign: CampaignId
  /** The task's index in its campaign. */
  readonly task: number
  readonly verdict: 'accepted' | 'rejected'
}

export interface ConsentResourceUsage {
  /** The highest CPU use (in percent of one CPU) and memory use of any single task. */
  readonly processor: number
  readonly memoryBytes: number
  /** Disk use and transfer rate of all of the consent's tasks together. */
  readonly storageBytes: number
  readonly bytesPerSecond: number
}

/**
 * Which work the worker allows.
 * - `all`: everything; the only level at which new leases are accepted.
 * - `begun`: tasks that have started run to completion.
 * - `frozen`: running tasks are suspended until the level changes.
 * - `nothing`: running tasks are stopped.
 */
export type AllowedWorkLevel = 'all' | 'begun' | 'frozen' | 'nothing'

/** Disk use and limit of one consent in bytes, rounded up to whole file system blocks. */
export interface ConsentStorageUsage {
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
    /** The campaign's purpose and kind, as stated by its requester. */
    readonly purpose: string
    readonly kind: TaskKind
    readonly state: 'queued' | 'fetching' | 'running' | 'committed' | 'revealed'
    readonly since: Timestamp
    /** The task's time limit. */
    readonly wallTime: Milliseconds
    /** When the task will reach its time limit, or null while it is not running. */
    readonly ends: Timestamp | null
  }[]
  readonly completed: number
  /** Number of tasks that failed on this node. Tasks are not counted if their consent ended or if they did not start in time. */
  readonly failed: number
  readonly refused: number
  /** Total CPU time of tasks per requester. Survives restarts. */
  readonly worked: ReadonlyMap<NodeId, Milliseconds>
  /** Fuel credited by each requester in its signed settlements. */
  readonly credit: ReadonlyMap<NodeId, Fuel>
}

/** Progress of a running task and of its campaign. */
export interface RunningTaskProgress {
  readonly lease: LeaseId
  readonly campaign: CampaignId
  readonly cpuTimeMs: Milliseconds
  readonly limitMs: Milliseconds | undefined
  /** Estimated fraction done: the task's fuel so far divided by the median fuel of finished tasks; null if either is unknown. */
  readonly estimate: number | null
  readonly status: { readonly tasks: number; readonly decided: number } | null
}

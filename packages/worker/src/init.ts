import { availableParallelism, totalmem } from 'node:os'
import type { Milliseconds, NodeId, Timestamp } from '@askee/core'
import { DEFAULT_TIMES, SUSPEND_CPU_TIME } from './timing.ts'

/** Options of a worker. Times in milliseconds. */
export interface WorkerInit {
  /** The Askee version reported to requesters. Default 0.0. */
  readonly version?: string
  /** Path of the ledger of credit, leases and results. Default `:memory:`. */
  readonly journal?: string
  /** Number of concurrent tasks. Default 1. */
  readonly slots?: number
  /** Number of CPUs that a consent's percentage refers to. Default: the system's available parallelism. */
  readonly processors?: number
  /**
   * Maximum number of uncommitted leases (NET-5). Default 512; the coordinator assigns that many only to fast nodes. With at
   * most two for each slot, the worker has no buffer, and requesters do not await its return.
   */
  readonly queue?: number
  /** Maximum number of unsettled results. Default 16,384. */
  readonly held?: number
  /** Maximum total size of inputs and results, in memory and in the block store. Default 512 MiB. */
  readonly heldBytes?: number
  /** Fraction of `queue`, `held` and `heldBytes` that one requester may use, above 0 and at most 1. Default 0.5. */
  readonly share?: number
  /** Grace period added to the maximum duration of a lease. Default 1 minute. */
  readonly leaseSlack?: Milliseconds
  /** Maximum memory of one task. Default: three quarters of the machine's memory. */
  readonly memoryBytes?: number
  /** When the worker will stop for good. It refuses a task that could run longer and cannot be handed over. Default: never. */
  readonly endsAt?: Timestamp
  /** A requester's reputation with this node, from 0 to 1. Default 0, as for an unknown peer. */
  readonly requesterReputation?: (requester: NodeId) => number
  /** Interval between heartbeats unless a requester sets a longer one, and between consent checks of running tasks. Default 1 s. */
  readonly heartbeatPeriod?: Milliseconds
  /** Maximum random delay before an offer, which spreads out the offers of many nodes. Default 100 ms. */
  readonly offerJitter?: Milliseconds
  /** How long commitments are collected before they are signed and sent as a batch. Default 5 ms. */
  readonly commitPeriod?: Milliseconds
  /** Initial delay before resending a commitment to an unreachable requester. Default 1 s. */
  readonly retryDelay?: Milliseconds
  /** Timeout of requests to a requester. Default 5 s. */
  readonly requestTimeout?: Milliseconds
  /** How long a result is kept for its reveal after the campaign's deadline. Default 10 minutes. */
  readonly retention?: Milliseconds
  /** Maximum CPU time between two checkpoints of a task. Large checkpoints lengthen it. Default 1 minute. */
  readonly checkpointPeriod?: Milliseconds
  /** What the checkpoints of all tasks may write to the disk in a day, on average. Default 40 GB. */
  readonly checkpointBytesPerDay?: number
  /** Maximum fuel between the checkpoints at which replicas compare their states. Default 2^40. */
  readonly checkpointFuel?: bigint
  /** CPU time that an interrupted task may use to reach a checkpoint. Large tasks get more. Default 1 s. */
  readonly suspendCpuTime?: Milliseconds
  /** Shortest time between two progress reports of a task. Default 5 s. */
  readonly progressPeriod?: Milliseconds
  /** The age at which a buffered lease is retained, and any other waiting lease is handed back. Default 30 s. */
  readonly queueTimeout?: Milliseconds
  /** Maximum number of cached instrumented modules (default 16). `moduleBytes` limits their total size (default 96 MiB). */
  readonly modules?: number
  readonly moduleBytes?: number
}

export function resolveWorkerInit(init: WorkerInit): Required<WorkerInit> {
  return {
    version: '0.0',
    journal: ':memory:',
    slots: 1,
    processors: availableParallelism(),
    queue: 512,
    held: 16_384,
    heldBytes: 512 * 1024 ** 2,
    share: 0.5,
    memoryBytes: Math.floor(0.75 * totalmem()),
    endsAt: Number.POSITIVE_INFINITY,
    requesterReputation: () => 0,
    checkpointBytesPerDay: 40e9,
    checkpointFuel: 2n ** 40n,
    suspendCpuTime: SUSPEND_CPU_TIME,
    modules: 16,
    moduleBytes: 96 * 1024 ** 2,
    ...DEFAULT_TIMES,
    ...init,
  }
}

/** Whether the queue holds more than each slot's running and next task. Only then does the worker offer a work buffer. */
export function hasWorkBuffer({ queue, slots }: Required<WorkerInit>): boolean {
  return queue > 2 * slots
}

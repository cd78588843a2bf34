import type { Digest, Fuel, Milliseconds, Startable } from '@askee/core'
import type { TrapCode } from '@askee/wasm'

/**
 * How strongly the operating system isolates a task.
 *
 * - `contained`: the kernel enforces isolation (namespaces, system call filter, limits), set up by the warden.
 * - `process`: a separate process with only pipes. The engine alone protects files and the network.
 */
export type ContainmentTier = 'contained' | 'process'

/** One containment layer and whether it was verified to be active. */
export interface ContainmentLayerStatus {
  /** The layer's name in docs/security/containment.md. */
  readonly name: string
  readonly state: 'enforced' | 'missing'
  /** Why the layer is missing, or to what degree it is enforced. May be empty. */
  readonly detail: string
}

export interface EngineDescription {
  /** `portable` (V8 in a Node child) or `native` (wasmtime under the warden). */
  readonly name: string
  readonly engine: 'v8' | 'wasmtime'
  readonly engineVersion: string
  readonly tier: ContainmentTier
  /** Active containment layers, named as in docs/security/containment.md. */
  readonly layers: readonly string[]
  /** All layers that this executor knows, including the missing ones. */
  readonly report?: readonly ContainmentLayerStatus[]
  /** Why this executor is used instead of one with stronger containment. Absent if there is no stronger one. */
  readonly reason?: string
}

export interface ExecutionLimits {
  readonly fuel: Fuel
  /** Largest linear memory that the module may declare, in bytes. */
  readonly memoryBytes: number
  readonly outputBytes: number
  /**
   * Limit on the task's CPU time (not wall time, despite the name). Time spent throttled or frozen does not count.
   * Exceeding the limit is a fault of this node, never a result.
   */
  readonly wallTime: Milliseconds
  /** CPU limit as a whole percentage of one core, 1 to 100; default 100. `describe()` reports whether it is enforced. */
  readonly cpuPercent?: number
  /**
   * Limit on the bytes of memory that the task actually uses, including its input and output but not the engine's own memory
   * (memory-limit.ts). The limit is at least 64 MiB, and may be lower than `memoryBytes`. Exceeding it is a fault of this node.
   */
  readonly processBytes?: number
}

/** Minimum value of `processBytes`. No engine can start with less. */
export const MIN_PROCESS_BYTES = 64 * 1024 * 1024

/** A task's state between two steps. It is opaque outside executors, and identical on every engine. */
export type Checkpoint = Uint8Array

/** A checkpoint that the caller stores outside the memory. */
export interface SpooledCheckpoint {
  readonly byteLength: number
  read(): AsyncIterable<Uint8Array>
}

/** An input that the caller stores outside the memory. */
export interface SpooledInput {
  readonly byteLength: number
  readonly digest: Digest
  /** Yields the input, once for each process of the task. It must throw rather than yield damaged bytes. */
  read(): AsyncIterable<Uint8Array>
}

/** The size from which a state goes to the request's `spool`, and from which an input is worth spooling. */
export const MIN_SPOOLED_BYTES = 16 * 1024 * 1024

/** The size from which an output may be spooled. A smaller one stays in memory, which takes less CPU time. */
export const MIN_SPOOLED_OUTPUT_BYTES = 32 * 1024 * 1024

/** An output in encrypted temporary files. Its receiver must close it. */
export interface SpooledOutput {
  readonly byteLength: number
  readonly digest: Digest
  /** The last bytes of the output, where a program's exit code is. */
  readonly tail: Uint8Array
  /** Yields the output once, and frees its disk space on the way. The caller must verify the bytes against `digest`. */
  read(): AsyncIterable<Uint8Array>
  /** Frees the disk space of whatever has not been read. Never rejects. */
  close(): Promise<void>
}

export type OutputSpool = (parts: AsyncIterable<Uint8Array>) => Promise<SpooledOutput>

/** The image: a campaign's shared files as one read-only range of bytes. */
export interface SharedImageReader {
  /** Identifies the content. A runner may cache what it has read for later tasks of its series whose image has the same id. */
  readonly id?: Digest
  readonly size: number
  /** Resolves to `length` bytes, or to fewer at the end of the image. */
  read(offset: number, length: number): Promise<Uint8Array>
}

export interface ExecutionRequest {
  /** The output of `instrument` from @askee/wasm. Never pass a module as received from a peer. */
  readonly module: Uint8Array
  readonly input: Uint8Array
  /** Replaces `input`, which is then empty. Only for an executor that `acceptsSpooledInput`. */
  readonly spooledInput?: SpooledInput
  /** The data that the task reads with `shared_read`. Pass it on resume too: checkpoints do not contain it. Default: empty. */
  readonly shared?: SharedImageReader
  readonly limits: ExecutionLimits
  /** Whether the compiled module may be cached on disk, if the executor has a cache. Default `kept`. */
  readonly compiled?: 'kept' | 'not-kept'
  /**
   * Tasks with the same series, module and limits may reuse one process, each with an instance in its initial state.
   * Without a series the process is not reused.
   */
  readonly series?: string
  /** If set, the task runs on the engine that `Executor.describe()` names. By default the fastest engine for the task is used. */
  readonly engine?: 'described'
  /** Checkpoint to resume from. */
  readonly resumeFrom?: Checkpoint
  /** Instead of `resumeFrom`. It is read only if the task's process no longer holds the state. */
  readonly resumeFromSpool?: SpooledCheckpoint
  /**
   * Stores a large checkpoint while the task sends it, so that saving does not double the task's memory. `parts` throws if the
   * task ends first. The spool may return the checkpoint's bytes if it could not store them.
   */
  readonly spool?: (
    parts: AsyncIterable<Uint8Array>,
    bytes: number,
  ) => Promise<SpooledCheckpoint | Checkpoint>
  /**
   * Reserves disk space for a large output. If this is set and the executor has a spool, such an output is returned as `spooled`.
   * If it throws, the task is killed.
   */
  readonly reserveOutput?: (bytes: number) => void | Promise<void>
  /** Replaces the executor's spool for this task. */
  readonly outputSpool?: OutputSpool
  /**
   * The task stops with a checkpoint after the step in which its total fuel reaches this amount. At least one step runs. Ignored
   * unless the task is stepwise.
   */
  readonly stopAt?: Fuel
  /** Called with the fuel used so far, at most ten times a second. */
  onProgress?(progress: { fuel: Fuel }): void
  /** Called with each line that the task logs, up to the log limit, with control characters escaped. */
  onLog?(line: string): void
}

/** The result that replicas vote on. After a trap, `output` is partial. */
export interface TaskResult {
  readonly output: Uint8Array
  readonly trap: TrapCode | null
  /** Fuel used, at most the limit. */
  readonly fuel: Fuel
}

/** A fault means that this node could not run the task. It is not a task result and is never voted on. */
export type FaultCode =
  | 'fault/wall-time'
  | 'fault/host-memory'
  | 'fault/engine'
  | 'fault/child-died'
  | 'fault/bad-checkpoint'
  | 'fault/start'
  | 'fault/module'
  | 'fault/input'
  | 'fault/shared-data'

export type ExecutionOutcome =
  | {
      readonly kind: 'completed'
      /** Its output is empty if that is `spooled`, which only a request with `reserveOutput` allows. */
      readonly result: TaskResult
      readonly spooled?: SpooledOutput
    }
  | {
      readonly kind: 'checkpointed'
      /** Empty if the checkpoint is `spooled`. */
      readonly checkpoint: Checkpoint
      readonly spooled?: SpooledCheckpoint
      readonly fuel: Fuel
    }
  | { readonly kind: 'fault'; readonly code: FaultCode; readonly message: string }
  | {
      readonly kind: 'killed'
      readonly reason: string
      /** The error, if the task was killed because its output could not be spooled. */
      readonly outputError?: unknown
    }

export interface TaskResourceUsage {
  readonly cpuTime: Milliseconds
  readonly wallTime: Milliseconds
  readonly frozenTime: Milliseconds
  readonly peakMemoryBytes: number
}

export interface RunningTaskHandle {
  /** Resolves when the task ends, and never rejects. */
  readonly outcome: Promise<ExecutionOutcome>
  /** Suspends the task. Resolves once it has stopped executing. Idempotent. */
  freeze(): Promise<void>
  thaw(): Promise<void>
  /** Kills the task, and resolves when its process is gone. The outcome is `killed`, unless the task had already ended. */
  kill(reason: string): Promise<void>
  /**
   * Asks a stepwise task to stop after its current step; the outcome becomes `checkpointed` (or `completed`).
   * @throws AskeeError `sandbox/not-stepwise` if the module exports `run` instead of `step`
   */
  checkpoint(): Promise<void>
  usage(): Promise<TaskResourceUsage>
}

/** Runs instrumented modules. Every implementation must pass `registerExecutorTests` of `@askee/sandbox/testing`. */
export interface Executor extends Startable {
  describe(): EngineDescription
  /** Whether a request may have a `spooledInput`. Default: false. */
  readonly acceptsSpooledInput?: boolean
  /**
   * Starts a task in its own process, or in a process reused from the same `series`.
   * @throws AskeeError `sandbox/limits` when a limit is out of range, `sandbox/stopped`
   */
  execute(request: ExecutionRequest): Promise<RunningTaskHandle>
  /**
   * Starts a process as for a task, and ends it.
   * @throws why that no longer works, as after the installation was moved or replaced
   */
  check?(): Promise<void>
  /** Starts, in the background, the engine that a task with this time limit is likely to need. */
  prepare?(wallTime: Milliseconds): void
  /**
   * Ends the idle processes of this series. Without a series, it ends those of all series that hold no paused task.
   * Absent if the executor does not reuse processes.
   */
  endSeries?(series?: string): void
  /** Deletes a module's cached compiled code. Absent if the executor has no cache. */
  forget?(module: Digest): Promise<void>
  /** Disk space used by a module's cached compiled code, in bytes. Absent if the executor has no cache. */
  keptBytes?(module: Digest): Promise<number>
  /** Maximum bytes that one task can add to the cache. 0 or absent if there is no cache. */
  mostKeptBytes?(): number
}

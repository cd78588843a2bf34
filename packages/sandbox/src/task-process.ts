import type { Milliseconds } from '@askee/core'
import type { Freezer, TaskProcess as FrozenProcess, TaskHandle } from '@askee/idle/freezer'
import type { Checkpoint, FaultCode, SpooledCheckpoint } from './executor.ts'
import type { Frame, FrameName, FrameSizeLimits } from './frames.ts'

/** Why this node could not run a task. */
export interface Fault {
  readonly code: FaultCode
  readonly message: string
}

/** Receives a runner's frames and faults. No method is called after `onFault`. */
export interface RunnerListener {
  /** May throw AskeeError `sandbox/frame`, which is treated as a protocol violation. */
  onFrame(frame: Frame): void
  /** Called when the runner has violated the protocol, exceeded a limit or exited. The listener must then kill the runner. */
  onFault(code: FaultCode, message: string): void
}

export const NOOP_LISTENER: RunnerListener = { onFrame: () => undefined, onFault: () => undefined }

/** A task's resource usage. */
export interface ProcessUsage {
  readonly cpuTime: Milliseconds
  readonly peakMemoryBytes: number
}

/** A process that runs one task and speaks the protocol of FRAMES.md. A frame's size is checked before its payload is read. */
export interface TaskProcess {
  /** The process id, for logging. Undefined if the process could not be started. */
  readonly pid: number | undefined
  readonly isGone: boolean
  /** Resolves when the process and its warden, if any, have exited. */
  readonly exited: Promise<void>
  listen(listener: RunnerListener): void
  /** Sets the frames that are allowed from now on. */
  allow(caps: FrameSizeLimits): void
  /** Sends one frame without concatenating the parts of its payload. */
  send(name: FrameName, ...parts: readonly Uint8Array[]): void
  /** Sends an INPUT or CHECKPOINT frame as fast as the runner reads it. No other frame may be sent until this resolves. */
  sendStream(name: FrameName, bytes: number, parts: AsyncIterable<Uint8Array>): Promise<void>
  /** Stops or continues reading the runner's output. While it is stopped, requests to a warden are not answered either. */
  setReading(isReading: boolean): void
  /**
   * Suspends the task. Resolves once all its threads have stopped or it has exited.
   * @throws AskeeError `sandbox/unsupported`, at once, where a process cannot be frozen
   */
  freeze(): Promise<void>
  thaw(): Promise<void>
  /** Kills the process, even if it is frozen. Resolves when the task is gone; its warden may exit later (see `exited`). */
  kill(): Promise<void>
  /** Called before `kill` if the task stopped at a checkpoint. The process may then be kept for the task to resume in. */
  stoppedAt?(checkpoint: Checkpoint | SpooledCheckpoint): void
  /** Resolves to null if the system does not report usage. */
  usage(): Promise<ProcessUsage | null>
}

/** A process whose runner can be reused for another task after it returns a result. */
export interface ReusableProcess extends TaskProcess {
  /** The most recently measured usage. */
  readonly used: ProcessUsage | null
  /** Returns the total usage of all tasks that this process has run. Called once after each result. */
  usageAfterResult(): Promise<ProcessUsage | null>
}

/** Registers the process with the freezer until it exits, so that it is frozen together with all other tasks. */
export function registerWithFreezer(
  freezer: Pick<Freezer, 'hold'> | undefined,
  { pid, exited }: Pick<TaskProcess, 'pid' | 'exited'>,
  kind: FrozenProcess['kind'],
): TaskHandle | undefined {
  const hold = pid === undefined ? undefined : freezer?.hold({ pid, kind })
  if (hold !== undefined) void exited.then(hold.release)
  return hold
}

import type { Milliseconds } from '@askee/core'

/** Resource usage of a process, as reported by the operating system. */
export interface ProcessSample {
  readonly cpuTime: Milliseconds
  readonly residentBytes: number
  readonly peakBytes: number
}

/** Controls and measures another process. All methods do nothing once that process has exited. */
export interface ProcessControl {
  /** Stops all threads. Calls do not nest: one `resume`, from any process, undoes them all. */
  suspend(): void
  resume(): void
  /** Ends the process, even if it is suspended. */
  kill(): void
  /** Whether a thread has not yet stopped after `suspend`. False where the system does not report it. */
  isRunning(): boolean
  /** Null if the system does not report usage, or the process is gone. */
  sample(): ProcessSample | null
  close(): void
}

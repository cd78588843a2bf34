import type { Milliseconds } from '@askee/core'

/** Resource usage of a process, as reported by the operating system. */
export interface ProcessSample {
  readonly cpuTime: Milliseconds
  readonly residentBytes: number
  readonly peakBytes: number
}

/** Controls and measures another process. All methods do nothing once that process has exited. */
export interface ProcessControl {
  /** Stops all threads of the process. A single `resume`, from any process, undoes any number of `suspend` calls. */
  suspend(): void
  resume(): void
  /** Ends the process, even if it is suspended. */
  kill(): void
  /** Whether any thread still runs, which confirms that `suspend` took effect. False if the system reports no thread states. */
  isRunning(): boolean
  /** Null if the system does not report usage, or the process is gone. */
  sample(): ProcessSample | null
  close(): void
}

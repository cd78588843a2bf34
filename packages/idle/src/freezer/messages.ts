import type { Milliseconds, Timestamp } from '@askee/core'

/** The process of a task. A `warden` receives a signal and then freezes its children. A `runner` is suspended directly. */
export interface TaskProcess {
  readonly pid: number
  readonly kind: 'warden' | 'runner'
}

/** Freezes or thaws one runner process, independently of other tasks. To freeze one task under a warden, use its pipe. */
export interface TaskHandle {
  freeze(): void
  thaw(): void
  release(): void
}

/** Whether an input source works on this machine. */
export interface InputSourceStatus {
  readonly source: string
  /** `absent` if the machine has no such source, `unknown` if it has one that cannot be watched. */
  readonly state: 'watched' | 'absent' | 'unknown'
  readonly detail: string
}

/** A message from the agent to the watcher process. */
export type WatcherCommand =
  | { readonly type: 'hold'; readonly process: TaskProcess }
  | { readonly type: 'release' | 'freeze' | 'thaw'; readonly pid: number }
  /** Sets whether user input freezes tasks. */
  | { readonly type: 'heed'; readonly input: boolean }
  /** Reports scripted user input, which has the same effect as real input. */
  | { readonly type: 'input'; readonly at: Timestamp }
  /** Freezes all tasks. */
  | { readonly type: 'stand' }
  /** Thaws all tasks, unless there was user input after `seen`, the time of the last input that the agent has received. */
  | { readonly type: 'go-on'; readonly seen: Timestamp }

/** A message from the watcher process to the agent. */
export type WatcherEvent =
  | { readonly type: 'sights'; readonly sights: readonly InputSourceStatus[] }
  | { readonly type: 'input'; readonly at: Timestamp }
  /** How late the system wakes a sleeping process. Sent every five seconds. */
  | { readonly type: 'late'; readonly late: Milliseconds }

/** The argument that makes the watcher process ignore this machine's keyboard and mouse. */
export const SCRIPTED_INPUT_FLAG = '--scripted-input'

/** The signal that simulates user input in the watcher process, for benchmarks on machines without a display. */
export const SIMULATED_INPUT_SIGNAL = 'SIGUSR2'

import type { SimulationEventView } from '@askee/client'
import type { Milliseconds } from '@askee/core'
import type { ExecutorPolicy } from '@askee/sandbox'

/** The first message to a simulated machine. */
export interface MachineSetup {
  readonly directory: string
  readonly executor: ExecutorPolicy
  /** The seed of the node's identity key, in hexadecimal. */
  readonly nodeKey: string
  readonly isLiar: boolean
  readonly isInUse: boolean
  readonly logLevel: 'error' | 'silent'
  readonly clockOffset: Milliseconds
}

/** A later message. The machine answers each with a `TaskSample`. */
export type MachineCommand =
  | { readonly type: 'user-leaves' | 'user-returns' | 'user-stays' | 'lie' | 'alter-audit-log' | 'sample' }
  | { readonly type: 'set-clock'; readonly offset: Milliseconds }

/** What a machine reports unasked. A message about a fragment has the fragment's DHT `key`. */
export type MachineEvent = SimulationEventView & { readonly key?: string }

/** The tasks that are in the machine's sandbox, and their CPU time as the operating system counts it. */
export interface TaskSample {
  readonly tasks: number
  readonly cpuTime: Milliseconds
}

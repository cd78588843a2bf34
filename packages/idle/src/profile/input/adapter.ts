import type { Clock, Timers, Timestamp } from '@askee/core'

export interface TimeComponents {
  readonly clock: Clock
  readonly timers: Timers
}

/**
 * The time of the last user input, or why there is none:
 * - `nobody`: no user is logged in at a screen
 * - `absent`: this machine lacks the input source
 * - null: the source exists, but the time is unknown
 */
export type LastUserInputTime = Timestamp | 'nobody' | 'absent' | null

/** One source of the last input time. */
export interface UserInputAdapter {
  /** The name that `askee profile` shows. */
  readonly name: string
  read(now: Timestamp): Promise<LastUserInputTime>
  close(): void
}

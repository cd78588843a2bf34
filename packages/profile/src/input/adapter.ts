import type { Timestamp } from '@askee/core'

/**
 * Time of the last user input. `nobody`: no user is logged in at a screen. `absent`: this input source does not exist here. Null: it
 * exists, but the time is unknown.
 */
export type Input = Timestamp | 'nobody' | 'absent' | null

/** One source of the last input time. */
export interface InputAdapter {
  /** The name that `askee profile` shows. */
  readonly name: string
  read(now: Timestamp): Promise<Input>
  close(): void
}

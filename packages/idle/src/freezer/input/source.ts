import type { Timestamp } from '@askee/core'
import type { InputSourceStatus } from '../messages.ts'

/** A source of user input events. */
export interface InputSource {
  /** Asks to be notified of the next user input, once. */
  listen(): void
}

export interface InputSourceOpenResult {
  readonly status: InputSourceStatus
  readonly source?: InputSource
}

/**
 * Opens an input source. The source reports nothing until its `listen` is called. If the source is unavailable, the returned
 * status says why.
 * @param onInput called with the time of the input, at most once for each call of `listen`
 * @param onLost called when the source ends, such as on logout or when a device is unplugged
 */
export type InputSourceOpener = (
  onInput: (at: Timestamp) => void,
  onLost: () => void,
) => Promise<InputSourceOpenResult>

import type { Timestamp } from '@askee/core'
import type { InputSourceStatus } from '../messages.ts'

/** A source of user input events. */
export interface InputSource {
  /** Arms the source to report the next input, once. */
  listen(): void
}

export interface OpenedInput {
  readonly status: InputSourceStatus
  readonly source?: InputSource
}

/**
 * Opens an input source, initially unarmed. It never rejects: the status explains why a source is unavailable.
 * @param onInput called with the time of the input, once per `listen`
 * @param onLost called when the source ends, such as on logout or when a device is unplugged
 */
export type OpenInput = (onInput: (at: Timestamp) => void, onLost: () => void) => Promise<OpenedInput>

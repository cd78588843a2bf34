import { AskeeError } from '@askee/core'

/** Runs synchronous `work`, and turns whatever it throws into the cause of an AskeeError. */
export function orFail<T>(code: string, message: string, work: () => T): T {
  try {
    return work()
  } catch (cause) {
    throw new AskeeError(code, message, {}, { cause })
  }
}

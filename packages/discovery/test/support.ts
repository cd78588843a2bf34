import { AskeeError } from '@askee/core'

/** Returns the code and message of the error that `body` throws. */
export function captureError(body: () => unknown): { code: string; text: string } {
  try {
    body()
    return { code: 'nothing', text: '' }
  } catch (error) {
    return error instanceof AskeeError
      ? { code: error.code, text: error.message }
      : { code: String(error), text: '' }
  }
}

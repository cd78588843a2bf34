import { AskeeError, errorText } from '@askee/core'

/** Runs `action`, and wraps whatever it throws in an error with `code` whose message starts with `text`. */
export function withErrorCode<T>(code: string, text: string, action: () => T, details = {}): T {
  try {
    return action()
  } catch (cause) {
    throw new AskeeError(code, `${text}: ${errorText(cause)}`, details, { cause })
  }
}

/** Runs `action`, and returns an `AskeeError` instead of throwing it. Other errors, such as those of the disk, are rethrown. */
export function attempt<T>(action: () => T): T | AskeeError {
  try {
    return action()
  } catch (error) {
    if (error instanceof AskeeError) return error
    throw error
  }
}

/** Like `attempt`, but returns `fallback` in place of the error. */
export function attemptOr<T, const F>(action: () => T, fallback: F): T | F {
  const result = attempt(action)
  return result instanceof AskeeError ? fallback : result
}

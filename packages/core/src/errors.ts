/**
 * An error with a stable code. Switch on `code`, never on the message. The message states what happened, the expected
 * and received values, and a remedy if there is one.
 */
export class AskeeError<Code extends string = string, Details extends object = object> extends Error {
  readonly code: Code
  readonly details: Details

  constructor(code: Code, message: string, details?: Details, options?: { cause?: unknown }) {
    super(message, options)
    this.name = 'AskeeError'
    this.code = code
    this.details = details ?? ({} as Details)
  }
}

/** Returns the code of an `AskeeError`, or undefined for any other value. */
export function errorCode(error: unknown): string | undefined {
  return error instanceof AskeeError ? error.code : undefined
}

const MAX_CODE_CHARACTERS = 64
const CODE = /^(?:internal|[a-z][a-z0-9-]*\/[a-z0-9][a-z0-9-]*)$/

/**
 * Whether a string is a valid error code: `area/what-happened` or `internal`, of at most 64 characters. Check every
 * code that a peer sends, because it ends up in logs, terminals and decisions.
 */
export function isErrorCode(text: string): boolean {
  return text.length <= MAX_CODE_CHARACTERS && CODE.test(text)
}

/** Formats any thrown value for logs and messages. */
export function errorText(error: unknown): string {
  if (error instanceof AskeeError) return `${error.code}: ${error.message}`
  if (error instanceof Error) return `${error.name}: ${error.message}`
  return String(error)
}

/** Returns the result of `read`, or undefined if it throws. */
export function orUndefined<T>(read: () => T): T | undefined {
  try {
    return read()
  } catch {
    return undefined
  }
}

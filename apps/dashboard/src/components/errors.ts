import { errorCode } from '@askee/core'
import { messages } from '../i18n/index.ts'

/** Returns the explanation and remedy for a known error, or undefined for an unexpected one. */
export function explainError(error: unknown): readonly [what: string, next: string] | undefined {
  const code = errorCode(error) ?? ''
  const [what, next] = messages.jobs.faults[code] ?? []
  if (what !== undefined) return [what, next ?? (error as Error).message]
  return messages.join.faults[code] ?? messages.join.faults[code.replace('picture/', '')]
}

import { errorCode } from '@askee/core'
import { words } from '../words/index.ts'

/** Returns the explanation and remedy for a known error, or undefined for an unexpected one. */
export function explainError(error: unknown): readonly [what: string, next: string] | undefined {
  const code = errorCode(error) ?? ''
  const [what, next] = words.jobs.faults[code] ?? []
  if (what !== undefined) return [what, next ?? (error as Error).message]
  return words.join.faults[code] ?? words.join.faults[code.replace('picture/', '')]
}

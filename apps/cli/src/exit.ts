import { AskeeError, errorCode } from '@askee/core'

/** Exit codes of every command (docs/reference/cli.md). */
export const EXIT_CODES = {
  ok: 0,
  failure: 1,
  usage: 2,
  unreachable: 3,
  unwitnessed: 4,
  consentRequired: 5,
  notFound: 6,
  timeout: 8,
} as const

const BY_CODE: readonly [prefix: string, exit: number][] = [
  ['cli/usage', EXIT_CODES.usage],
  ['cli/consent-required', EXIT_CODES.consentRequired],
  ['cli/no-data', EXIT_CODES.notFound],
  ['cli/timeout', EXIT_CODES.timeout],
  ['rules/lines', EXIT_CODES.usage],
  ['client/unreachable', EXIT_CODES.unreachable],
  ['client/no-answer', EXIT_CODES.unreachable],
  ['compute/unknown-campaign', EXIT_CODES.notFound],
  ['compute/ambiguous-campaign', EXIT_CODES.usage],
  ['consent/ambiguous', EXIT_CODES.usage],
  ['consent/unknown', EXIT_CODES.notFound],
  ['domain/name', EXIT_CODES.usage],
  ['domain/several', EXIT_CODES.usage],
  ['domain/absent', EXIT_CODES.notFound],
  ['trust/unknown-node', EXIT_CODES.notFound],
  ['trust/ambiguous-node', EXIT_CODES.usage],
  ['personality/unknown', EXIT_CODES.notFound],
  ['personality/ambiguous-partner', EXIT_CODES.usage],
  ['recovery/unknown-', EXIT_CODES.notFound],
  ['fleet/unknown-machine', EXIT_CODES.notFound],
  ['fleet/unknown-project', EXIT_CODES.notFound],
  ['audit/range', EXIT_CODES.notFound],
  ['audit/unknown-profile', EXIT_CODES.notFound],
]

export function exitCodeForError(error: unknown): number {
  const code = errorCode(error) ?? ''
  return BY_CODE.find(([prefix]) => code.startsWith(prefix))?.[1] ?? EXIT_CODES.failure
}

/** An error for an invalid command line; it gives exit code 2. */
export function usageError(message: string): AskeeError {
  return new AskeeError('cli/usage', message)
}

export function consentRequiredError(message: string): AskeeError {
  return new AskeeError('cli/consent-required', message)
}

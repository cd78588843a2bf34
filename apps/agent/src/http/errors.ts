import type { Phrase } from '@askee/client'
import { AskeeError, errorCode, toFileError } from '@askee/core'
import type { FastifyReply } from 'fastify'

/** The HTTP status for each prefix of an error code. The first match wins; an error without a match is internal. */
const STATUS: readonly [prefix: string, status: number][] = [
  ['compute/unknown-campaign', 404],
  ['control/not-found', 404],
  ['alarms/unknown', 404],
  ['alarms/', 422],
  ['behavior/no-alarm', 404],
  ['behavior/', 422],
  ['admission/unknown-volunteer', 404],
  ['admission/', 422],
  ['consent/unknown', 404],
  ['fleet/unreachable', 502],
  ['fleet/', 422],
  ['certificate/', 422],
  ['invitation/unreachable', 502],
  ['invitation/', 422],
  ['pairing/', 422],
  ['domain/', 422],
  ['audit/range', 404],
  ['audit/unknown-profile', 404],
  ['job/unknown', 404],
  ['job/', 422],
  ['project/unknown', 404],
  ['project/', 422],
  ['mesh/invalid-address', 422],
  ['mesh/', 502],
  ['blocks/full', 507],
  ['file/disk-full', 507],
  ['blocks/', 400],
  ['codec/', 400],
  ['wasm/', 422],
  ['audit/', 422],
  ['compute/', 422],
  ['consent/', 422],
  ['keys/node-id', 400],
  ['keys/', 422],
  ['personality/unknown', 404],
  ['personality/', 422],
  ['record/', 422],
  ['recovery/unknown-', 404],
  ['recovery/', 422],
  ['rules/', 422],
  ['trust/unknown-node', 404],
  ['trust/', 422],
  ['agent/secret-file', 422],
  ['control/', 400],
]

/** Returns the stable error code for a failed request. */
export function toHttpErrorCode(thrown: unknown): string {
  const error = toFileError(thrown) ?? thrown
  const { statusCode } = error as { statusCode?: number }
  return errorCode(error) ?? (isClientError(statusCode) ? 'control/bad-request' : 'control/internal')
}

/** Responds with an RFC 9457 problem that includes the stable error code. */
export function sendProblemResponse(reply: FastifyReply, thrown: unknown): FastifyReply {
  const error = toFileError(thrown) ?? thrown
  const failure = error as { statusCode?: number; message?: string }
  const code = toHttpErrorCode(error)
  const status = STATUS.find(([prefix]) => code.startsWith(prefix))?.[1] ?? failure.statusCode ?? 500
  // An unexpected error's message may contain secrets, so it is not sent.
  const detail =
    error instanceof AskeeError || isClientError(failure.statusCode)
      ? String(failure.message)
      : 'an unforeseen error; see the agent log'
  const { phrase } = (code.startsWith('job/') ? (error as AskeeError).details : {}) as { phrase?: Phrase }
  const { reason } = (code === 'invitation/unreachable' ? (error as AskeeError).details : {}) as {
    reason?: string
  }
  return reply
    .status(status)
    .type('application/problem+json')
    .send({ type: 'about:blank', title: code, status, code, detail, phrase, reason })
}

function isClientError(status: number | undefined): boolean {
  return status !== undefined && status >= 400 && status < 500
}

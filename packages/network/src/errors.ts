import { AskeeError, errorText } from '@askee/core'

/** Converts a failed dial or stream into a mesh error. */
export function toDialError(to: string, error: unknown): AskeeError {
  if (error instanceof AskeeError) return error
  if (error instanceof Error && error.name === 'UnsupportedProtocolError') {
    const message = `${to} does not support the Askee protocol`
    return new AskeeError('mesh/unsupported-protocol', message, {}, { cause: error })
  }
  const message = `${to} cannot be reached: ${errorText(error)}`
  return new AskeeError('mesh/unreachable', message, {}, { cause: error })
}

const MESH_REFUSALS = ['mesh/unsupported-protocol', 'mesh/too-large', 'mesh/rate-limited']

/**
 * Converts a refusal frame into an error. If the peer's mesh refused the request, the error keeps the frame's code. If the peer's
 * protocol handler refused it, the code is wrapped in `mesh/refused`.
 */
export function refusalToError(
  to: string,
  protocol: string,
  origin: 'mesh' | 'handler',
  code: string,
): AskeeError {
  if (origin === 'mesh' && MESH_REFUSALS.includes(code)) {
    return new AskeeError(code, `${to} does not accept this ${protocol}`)
  }
  return new AskeeError('mesh/refused', `${to} refused ${protocol}: ${code}`, { code })
}

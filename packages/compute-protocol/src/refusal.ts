import { type AskeeError, errorCode } from '@askee/core'

/** The peer's error code if it refused the request, or the mesh's error code if the request failed. */
export function refusalCodeOf(error: unknown): string {
  const code = errorCode(error) ?? 'compute/internal'
  if (code === 'mesh/rate-limited') return 'compute/busy'
  if (code !== 'mesh/refused') return code
  const inner = (error as AskeeError<string, { code?: unknown }>).details.code
  return typeof inner === 'string' ? inner : code
}

import { AskeeError } from '@askee/core'
import type { FastifyReply } from 'fastify'

/** Aborts when the client goes away. */
export function disconnectSignal(reply: FastifyReply): AbortSignal {
  const gone = new AbortController()
  reply.raw.once('close', () => gone.abort(new AskeeError('control/gone', 'the client went away')))
  return gone.signal
}

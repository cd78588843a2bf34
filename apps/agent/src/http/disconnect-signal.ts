import { AskeeError } from '@askee/core'
import type { FastifyReply } from 'fastify'

/** Returns a signal that aborts when the client disconnects. */
export function createDisconnectSignal(reply: FastifyReply): AbortSignal {
  const gone = new AbortController()
  reply.raw.once('close', () => gone.abort(new AskeeError('control/gone', 'the client went away')))
  return gone.signal
}

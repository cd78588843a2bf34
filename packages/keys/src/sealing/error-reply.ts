import { AskeeError, decode, encode, errorCode, isErrorCode } from '@askee/core'
import { exactBytes } from '@askee/core/schemas'
import { z } from 'zod'
import type { AuthenticatedSender, OpenedMessage } from './opener.ts'
import type { EnvelopeSealer } from './sealer.ts'

/** The message type of a reply that explains why a message was rejected. */
export const ERROR_MESSAGE_TYPE = 'error/1'

const MAX_ERROR_BYTES = 256
const errorSchema = z.strictObject({
  mid: exactBytes(16),
  code: z.string().refine(isErrorCode),
})
export type ErrorReply = z.output<typeof errorSchema>

/**
 * Builds an encrypted reply that tells a sender the error code of its rejected message. Returns undefined if the sender is not
 * authenticated or the message was itself an error reply. The reply has only one encryption layer, because a problem with the
 * second layer may have caused the error.
 */
export async function encryptErrorReply(
  sealer: EnvelopeSealer,
  error: unknown,
): Promise<Uint8Array | undefined> {
  const sender =
    error instanceof AskeeError ? (error.details as { sender?: AuthenticatedSender }).sender : undefined
  if (sender === undefined || sender.typ === ERROR_MESSAGE_TYPE) return undefined
  const code = errorCode(error) ?? 'envelope/refused'
  const body = encode({ mid: sender.mid, code })
  return sealer.seal({ to: sender.from, conv: sender.conv, typ: ERROR_MESSAGE_TYPE, body })
}

/**
 * Parses an error reply, or returns undefined for any other message.
 * @throws AskeeError `codec/*`
 */
export function parseErrorReply({ typ, body }: OpenedMessage): ErrorReply | undefined {
  return typ === ERROR_MESSAGE_TYPE ? decode(body, errorSchema, MAX_ERROR_BYTES) : undefined
}

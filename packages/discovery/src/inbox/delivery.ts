import { type AskeeError, encode, errorCode, type Mesh, type ProtocolName } from '@askee/core'
import { hexId } from '@askee/core/schemas'
import { z } from 'zod'
import { invitationError } from '../errors.ts'
import { MAX_LINK_LENGTH } from '../link.ts'
import type { ReadinessSignal } from './signal.ts'

/** Puts an invitation into a volunteer's inbox. The response is empty. */
export const INBOX_PROTOCOL: ProtocolName = '/askee/discovery/inbox/1'
export const deliverySchema = z.object({ ticket: hexId, link: z.string().max(MAX_LINK_LENGTH) })

/**
 * Sends the full link of one of this node's invitations to a volunteer.
 * @throws AskeeError `invitation/not-ready`, `invitation/inbox-full`, `invitation/unreachable`
 */
export async function deliverInvitation(
  mesh: Pick<Mesh, 'dial' | 'request' | 'isConnected'>,
  { node, ticket, peers }: ReadinessSignal,
  link: string,
  signal: AbortSignal,
): Promise<void> {
  // An address may be outdated, or that of a bootstrap peer. The request then looks the node up by its ID.
  for (const address of peers)
    if (!mesh.isConnected(node)) await mesh.dial(address, signal).catch(() => undefined)
  try {
    await mesh.request(node, INBOX_PROTOCOL, encode({ ticket, link }), { maxResponseBytes: 1, signal })
  } catch (error) {
    const code = (error as AskeeError<string, { code?: string }>).details?.code ?? errorCode(error)
    if (code === 'invitation/not-ready')
      throw invitationError(code, 'It does not take your invitations, or has withdrawn this signal.', error)
    if (code === 'invitation/inbox-full')
      throw invitationError(
        code,
        'Its inbox is full, or already has an invitation of yours. Try again another day.',
        error,
      )
    throw invitationError(
      'invitation/unreachable',
      `It did not receive the invitation (${code}). It may be switched off. Try again later.`,
      error,
    )
  }
}

import { isWaitingInvitation } from '@askee/client'
import { type ConsentRegistry, verifyConsentManifest } from '@askee/consent'
import { errorText, type Mesh } from '@askee/core'
import {
  createInbox,
  type Inbox,
  type InvitationService,
  inboxStateSchema,
  refuseInvitation,
} from '@askee/discovery'
import { toConsentView } from '../../http/views.ts'
import type { AgentContext } from '../../runtime/context.ts'
import { openDisposableStateFile } from '../../runtime/state-files.ts'

/** Opens the inbox, whose invitations wait in the consent registry. If its file is damaged, the inbox is closed. */
export function openInbox(
  base: AgentContext,
  mesh: Mesh,
  consents: Pick<ConsentRegistry, 'list' | 'invite'>,
  invitations: Pick<InvitationService, 'remember' | 'rememberStun' | 'secrets'>,
): Inbox {
  const { clock, random, logger } = base
  return createInbox({
    mesh,
    clock,
    random,
    memory: openDisposableStateFile(base, 'inbox', inboxStateSchema),
    store: {
      // For any other sender, the response would reveal which projects this volunteer knows.
      has: (text, sender) =>
        consents.list().some(({ signed, manifest }) => signed === text && manifest.requester === sender),
      addSecret(text, secret) {
        for (const entry of consents.list().filter(({ signed }) => signed === text)) {
          const isWanted = entry.live || isWaitingInvitation(toConsentView(entry), clock.now())
          // No limit counts these deliveries, so further secrets could evict those of other projects.
          if (isWanted && !invitations.secrets().some(({ invitation }) => invitation === entry.id))
            invitations.remember(entry.id, [], entry.manifest.until, secret)
        }
      },
      isWaiting: (id) =>
        consents.list().some((one) => one.id === id && isWaitingInvitation(toConsentView(one), clock.now())),
      add(sender, text, peers, secret, stun) {
        const { author, requester, until } = verifyConsentManifest(text).manifest
        // Otherwise a blocked requester could have others deliver its invitations.
        if (author !== sender || requester !== sender)
          throw refuseInvitation('invitation/forged', "the invitation is not the sender's")
        // The registry would record the attempt, and no limit counts failed deliveries.
        if (until <= clock.now()) throw refuseInvitation('invitation/expired', 'the invitation has expired')
        const { id } = consents.invite(text)
        logger.info({ invitation: id, sender }, 'an invitation has arrived: askee inbox')
        try {
          invitations.remember(id, peers, until, secret)
          invitations.rememberStun(id, stun)
        } catch (error) {
          logger.warn({ error: errorText(error) }, 'the peers of an invitation could not be saved')
        }
        return id
      },
    },
  })
}

import { type InboxView, type inboxRoutes, isWaitingInvitation } from '@askee/client'
import type { AskeeError } from '@askee/core'
import {
  deliverInvitation,
  isDomainLike,
  listReadinessSignals,
  refuseInvitation,
  signReadinessCode,
  verifyReadinessCode,
} from '@askee/discovery'
import type { Uses } from '../../http/components.ts'
import type { RouteHandlers } from '../../http/register-routes.ts'
import { toConsentView } from '../../http/views.ts'

export function createInboxHandlers(
  components: Uses<'consents' | 'domains' | 'inbox' | 'invitations' | 'mesh' | 'signedCodes'>,
): RouteHandlers<typeof inboxRoutes> {
  const { inbox, invitations, consents, domains, identity, mesh, clock } = components
  const view = (): InboxView => ({
    isOpen: inbox.ticket() !== null,
    waiting: consents
      .list()
      .map(toConsentView)
      .filter((one) => isWaitingInvitation(one, clock.now())),
    blocked: [...inbox.blocked()],
  })
  const findOwn = (prefix = '') => {
    const [found, ...others] = invitations
      .own({ includesPrivate: prefix !== '' })
      .filter(({ id }) => id.startsWith(prefix))
    if (found !== undefined && others.length === 0) return found
    throw refuseInvitation(
      'invitation/unknown',
      invitations.own({ includesPrivate: true }).length === 0
        ? 'You have no valid invitation. Create one: askee invite create --purpose TEXT'
        : 'Name one of your valid invitations with --invitation. To list them: askee invite list',
    )
  }

  return {
    inbox: view,
    openInbox: () => {
      components.signedCodes.recordPublished('inbox-code', '')
      return { code: signReadinessCode(identity, inbox.open(), mesh.addresses(), clock.now()) }
    },
    closeInbox: () => {
      inbox.close()
      return view()
    },
    blockSender: ({ params }) => {
      const { requester } = consents.show(params.id).manifest
      inbox.setBlocked(requester, true)
      for (const one of view().waiting)
        if (one.requester === requester) consents.refuse(one.id, 'the sender is blocked')
      return view()
    },
    unblockSender: ({ params: { node } }) => {
      if (!inbox.blocked().includes(node))
        throw refuseInvitation(
          'invitation/unknown',
          `${node} is not blocked. To list those who are: askee inbox list`,
        )
      inbox.setBlocked(node, false)
      return view()
    },
    sendInvitation: async ({ body: { to, invitation }, signal }) => {
      const { id, link } = findOwn(invitation)
      const volunteers = isDomainLike(to)
        ? listReadinessSignals(await domains.discover(to, signal))
        : [verifyReadinessCode(to, clock.now())]
      const recipients = volunteers.map(async (volunteer) => ({
        node: volunteer.node,
        problem: await deliverInvitation(mesh, volunteer, link, signal).then(
          () => null,
          ({ code, message }: AskeeError) => ({ code, text: message }),
        ),
      }))
      return { invitation: id, recipients: await Promise.all(recipients) }
    },
  }
}

import { invitationRoutes } from '@askee/client'
import { createDomainDiscovery } from '@askee/discovery'
import { defineFeature } from '../../runtime/feature.ts'
import { computeFeature } from '../compute/feature.ts'
import { openInbox } from './inbox.ts'
import { openRecoveryTerms } from './recovery-terms.ts'
import { createInvitationHandlers } from './routes.ts'
import { withdrawUnlistedInvitations } from './service.ts'
import { openSignedCodes } from './signed-codes.ts'

/** Creating and reading invitations, and the inbox. */
export const invitationsFeature = defineFeature({
  needs: [computeFeature],
  create(context, { mesh, consents, invitations, trust, requester }) {
    // A volunteer joins when it agrees, so that a withdrawal just after that does not keep it out.
    invitations.acceptances.add((node) => void requester.admission.redeemPublic(node))
    return {
      inbox: openInbox(context, mesh, consents, invitations),
      recoveryTerms: openRecoveryTerms({ ...context, invitations, trust }),
      signedCodes: openSignedCodes(context),
      domains: createDomainDiscovery(context),
    }
  },
  // Bootstrap peers are dialed only once the worker listens for their announcements.
  services: ({ requester, invitations, inbox }) => [
    { start: async () => withdrawUnlistedInvitations(requester.admission, invitations), async stop() {} },
    invitations,
    inbox,
  ],
  routes: invitationRoutes,
  handlers: createInvitationHandlers,
})

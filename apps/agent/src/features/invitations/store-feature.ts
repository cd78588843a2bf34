import { defineFeature } from '../../runtime/feature.ts'
import { networkFeature } from '../network/feature.ts'
import { openInvitationStore } from './service.ts'

/** This node's invitations, and those that it has accepted, with their bootstrap peers. */
export const invitationStoreFeature = defineFeature({
  needs: [networkFeature],
  create: (context, { mesh, consents }) => ({ invitations: openInvitationStore(context, mesh, consents) }),
})

import { defineFeature } from '../../runtime/feature.ts'
import { networkFeature } from '../network/feature.ts'
import { openInvitationStore } from './service.ts'

/** This node's invitations, and those that it has accepted, with their bootstrap peers. */
export const invitationStoreFeature = defineFeature({
  needs: [networkFeature],
  create(context, { mesh, consents, relaySettings }) {
    const invitations = openInvitationStore(context, mesh, consents, relaySettings.stun)
    // A project's STUN server must not be used after its consent has ended.
    consents.onEnded(() => invitations.applyStun())
    return { invitations }
  },
})

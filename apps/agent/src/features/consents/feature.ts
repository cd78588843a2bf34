import { consentRoutes } from '@askee/client'
import { defineFeature } from '../../runtime/feature.ts'
import { fleetFeature } from '../fleet/feature.ts'
import { governorFeature } from '../governor/feature.ts'
import { invitationsFeature } from '../invitations/feature.ts'
import { createConsentHandlers } from './routes.ts'

/** Reviewing, granting and revoking consents. */
export const consentsFeature = defineFeature({
  needs: [invitationsFeature, governorFeature, fleetFeature],
  routes: consentRoutes,
  handlers: createConsentHandlers,
})

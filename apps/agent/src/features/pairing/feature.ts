import { pairingRoutes } from '@askee/client'
import { defineFeature } from '../../runtime/feature.ts'
import { invitationsFeature } from '../invitations/feature.ts'
import { jobsFeature } from '../jobs/feature.ts'
import { createPairingHandlers } from './routes.ts'
import { PairingService } from './service.ts'

/** Adding another computer of the same owner with a short code. */
export const pairingFeature = defineFeature({
  needs: [invitationsFeature, jobsFeature],
  create: (context, components) => ({ pairing: new PairingService({ ...context, ...components }) }),
  routes: pairingRoutes,
  handlers: createPairingHandlers,
})

import { trustRoutes } from '@askee/client'
import { defineFeature } from '../../runtime/feature.ts'
import { computeFeature } from '../compute/feature.ts'
import { fleetFeature } from '../fleet/feature.ts'
import { trustGossipFeature } from './gossip-feature.ts'
import { createTrustHandlers } from './routes.ts'
import { createZoneService } from './zones.ts'

/** Shares quarantines with other requesters, and shows whom this node trusts. */
export const trustFeature = defineFeature({
  needs: [trustGossipFeature],
  observes: [computeFeature, fleetFeature],
  create: (context, { mesh, trust, requester, membership }) => ({
    zones: createZoneService(context, { mesh, trust, requester, membership }),
  }),
  services: ({ zones }) => [zones],
  routes: trustRoutes,
  handlers: createTrustHandlers,
})

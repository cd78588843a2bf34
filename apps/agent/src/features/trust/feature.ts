import { trustRoutes } from '@askee/client'
import { defineFeature } from '../../runtime/feature.ts'
import { computeFeature } from '../compute/feature.ts'
import { fleetFeature } from '../fleet/feature.ts'
import { volunteersFeature } from '../volunteers/feature.ts'
import { trustGossipFeature } from './gossip-feature.ts'
import { createTrustHandlers } from './routes.ts'
import { createWarningService } from './warnings.ts'
import { createZoneService } from './zones.ts'

/** Shares quarantines with other requesters, and shows whom this node trusts. */
export const trustFeature = defineFeature({
  needs: [trustGossipFeature, volunteersFeature],
  observes: [computeFeature, fleetFeature],
  create(context, { mesh, trust, reports, requester, membership, consents, invitations, roster }) {
    const zones = createZoneService(context, { mesh, trust, reports, requester, membership })
    const parts = { consents, invitations, mesh, requester, roster, trust, zones }
    return { zones, warnings: createWarningService({ ...context, ...parts }) }
  },
  services: ({ zones, warnings }) => [zones, warnings],
  routes: trustRoutes,
  handlers: createTrustHandlers,
})

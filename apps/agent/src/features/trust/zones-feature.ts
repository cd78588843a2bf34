import { defineFeature } from '../../runtime/feature.ts'
import { computeFeature } from '../compute/feature.ts'
import { fleetFeature } from '../fleet/feature.ts'
import { trustGossipFeature } from './gossip-feature.ts'
import { createZoneService } from './zones.ts'

/** Shares quarantines with other requesters. */
export const zonesFeature = defineFeature({
  needs: [trustGossipFeature],
  observes: [computeFeature, fleetFeature],
  create: (context, { mesh, trust, reports, requester, membership }) => ({
    zones: createZoneService(context, { mesh, trust, reports, requester, membership }),
  }),
  services: ({ zones }) => [zones],
})

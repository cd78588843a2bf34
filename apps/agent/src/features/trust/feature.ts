import { trustRoutes } from '@askee/client'
import { defineFeature } from '../../runtime/feature.ts'
import { computeFeature } from '../compute/feature.ts'
import { volunteersFeature } from '../volunteers/feature.ts'
import { createTrustHandlers } from './routes.ts'
import { createWarningService } from './warnings.ts'
import { zonesFeature } from './zones-feature.ts'

/** Shows whom this node trusts, and warns about its volunteers. The warnings read the requester's records, so it must be running. */
export const trustFeature = defineFeature({
  needs: [zonesFeature, volunteersFeature, computeFeature],
  create(context, { mesh, trust, requester, consents, invitations, roster, zones }) {
    const parts = { consents, invitations, mesh, requester, roster, trust, zones }
    return { warnings: createWarningService({ ...context, ...parts }) }
  },
  services: ({ warnings }) => [warnings],
  routes: trustRoutes,
  handlers: createTrustHandlers,
})

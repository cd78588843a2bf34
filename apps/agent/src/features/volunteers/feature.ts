import { volunteerRoutes } from '@askee/client'
import { defineFeature } from '../../runtime/feature.ts'
import { computeFeature } from '../compute/feature.ts'
import { networkFeature } from '../network/feature.ts'
import { createAdmissionHandlers } from './admission-routes.ts'
import { createVolunteerRoster } from './roster.ts'
import { createVolunteerHandlers } from './routes.ts'

/** The roster of this node's volunteers. */
export const volunteersFeature = defineFeature({
  needs: [networkFeature],
  observes: [computeFeature],
  create: (context, { revocations, trust, requester, mesh }) => ({
    roster: createVolunteerRoster({ ...context, revocations, table: trust.volunteers, requester, mesh }),
  }),
  services: ({ roster }) => [roster],
  routes: volunteerRoutes,
  handlers: (components) => ({
    ...createVolunteerHandlers(components),
    ...createAdmissionHandlers(components),
  }),
})

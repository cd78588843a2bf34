import { openPersonalityService } from '@askee/personality/node'
import { defineFeature } from '../../runtime/feature.ts'
import { auditLogFeature } from '../audit/log-feature.ts'

/** This node's traits and relationships, and their fragments in the DHT. */
export const personalityFeature = defineFeature({
  needs: [auditLogFeature],
  create: async (context, { stores, mesh, trust }) => ({
    personality: await openPersonalityService(context, stores, mesh, () =>
      trust.volunteers.all().map(({ node }) => node),
    ),
  }),
  services: ({ personality }) => [personality],
})

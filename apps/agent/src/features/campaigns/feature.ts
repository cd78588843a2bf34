import { campaignRoutes, historyRoutes, runRoutes } from '@askee/client'
import { defineFeature } from '../../runtime/feature.ts'
import { jobsFeature } from '../jobs/feature.ts'
import { progressFeature } from '../progress/feature.ts'
import { createCampaignHandlers } from './routes.ts'

/** Submitting and managing campaigns, and fetching their results. */
export const campaignsFeature = defineFeature({
  needs: [jobsFeature, progressFeature],
  routes: { ...campaignRoutes, ...historyRoutes, ...runRoutes },
  handlers: createCampaignHandlers,
})

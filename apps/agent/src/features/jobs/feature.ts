import { jobRoutes } from '@askee/client'
import { defineFeature } from '../../runtime/feature.ts'
import { computeFeature } from '../compute/feature.ts'
import { createJobHandlers } from './routes.ts'
import { JobService } from './service.ts'

/** The jobs that were started from the window, and their files. */
export const jobsFeature = defineFeature({
  needs: [computeFeature],
  create: (context, { requester }) => ({ jobs: new JobService(context, requester) }),
  clients: ({ jobs }) => [jobs],
  routes: jobRoutes,
  handlers: createJobHandlers,
})

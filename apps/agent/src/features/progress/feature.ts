import { jobTaskRoutes, progressRoutes } from '@askee/client'
import { defineFeature } from '../../runtime/feature.ts'
import { computeFeature } from '../compute/feature.ts'
import { jobsFeature } from '../jobs/feature.ts'
import { storageFeature } from '../storage/feature.ts'
import { createProgressHandlers } from './routes.ts'
import { openThroughputLog } from './throughput.ts'

/** A job's tasks, its results over time, and estimates for running tasks. */
export const progressFeature = defineFeature({
  needs: [storageFeature],
  observes: [computeFeature, jobsFeature],
  create: (context, { requester }) => ({ throughput: openThroughputLog(context, requester) }),
  services: ({ throughput }) => [throughput],
  routes: { ...progressRoutes, ...jobTaskRoutes },
  handlers: createProgressHandlers,
})

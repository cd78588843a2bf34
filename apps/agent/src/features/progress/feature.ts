import { progressRoutes } from '@askee/client'
import { defineFeature } from '../../runtime/feature.ts'
import { computeFeature } from '../compute/feature.ts'
import { storageFeature } from '../storage/feature.ts'
import { createProgressHandlers } from './routes.ts'
import { openThroughputLog } from './throughput.ts'

/** Results over time, the error output of failed tasks, and estimates for running tasks. */
export const progressFeature = defineFeature({
  needs: [storageFeature],
  observes: [computeFeature],
  create: (context, { requester }) => ({ throughput: openThroughputLog(context, requester) }),
  services: ({ throughput }) => [throughput],
  routes: progressRoutes,
  handlers: createProgressHandlers,
})

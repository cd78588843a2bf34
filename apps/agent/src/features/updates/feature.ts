import { updateRoutes } from '@askee/client'
import { defineFeature } from '../../runtime/feature.ts'
import { createUpdateHandlers } from './routes.ts'
import { openUpdateService } from './service.ts'

/** Checks for new versions, and installs them. */
export const updatesFeature = defineFeature({
  create: (context) => ({ releases: openUpdateService(context) }),
  services: ({ releases }) => [releases],
  routes: updateRoutes,
  handlers: createUpdateHandlers,
})

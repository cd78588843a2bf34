import { activitySchema, rulesRoutes, workRoutes } from '@askee/client'
import { openStateFile } from '@askee/data-directory'
import { defineFeature } from '../../runtime/feature.ts'
import { computeFeature } from '../compute/feature.ts'
import { createActivityRecorder } from './activity.ts'
import { createGovernorHandlers } from './routes.ts'
import { createGovernorService } from './service.ts'

/** Whether this machine works now: the user's override, rules, signals and activity. */
export const governorFeature = defineFeature({
  needs: [computeFeature],
  create(context, components) {
    const { stores, mesh, freezer, audit, nodeKeys, worker } = components
    const parts = {
      mesh,
      freezer,
      watch: audit.watch,
      mode: () => nodeKeys.conversations.mode(),
      isSuspected: components.suspectedProjects.has,
    }
    const governorService = createGovernorService(context, stores, components, parts)
    const memory = openStateFile(context, 'activity', activitySchema)
    const activity = createActivityRecorder({ ...context, memory, state: governorService.state, worker })
    return { governorService, activity }
  },
  services: ({ governorService, activity }) => [governorService, activity],
  routes: { ...workRoutes, ...rulesRoutes },
  handlers: createGovernorHandlers,
})

import { simulationRoutes } from '@askee/client'
import { defineFeature } from '../../runtime/feature.ts'
import { createSimulationHandlers } from './routes.ts'

/** Local simulations that are started from the window. */
export const simulationFeature = defineFeature({
  routes: simulationRoutes,
  handlers: ({ init }) => createSimulationHandlers(init),
})

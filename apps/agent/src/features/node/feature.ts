import { nodeRoutes } from '@askee/client'
import { createEventsHandler } from '../../http/events.ts'
import { defineFeature } from '../../runtime/feature.ts'
import { alarmsFeature } from '../alarms/feature.ts'
import { expiriesFeature } from '../expiries/feature.ts'
import { keysFeature } from '../keys/feature.ts'
import { createMetricsHandler } from '../metrics/routes.ts'
import { practiceFeature } from '../practice/feature.ts'
import { projectsFeature } from '../projects/feature.ts'
import { recoveryFeature } from '../recovery/feature.ts'
import { trustFeature } from '../trust/feature.ts'
import { createNodeHandlers } from './routes.ts'

// The control server answers these two itself.
const { openApi: _openApi, openWindow: _openWindow, ...routes } = nodeRoutes

/** The node's status, events and metrics, and stopping it. */
export const nodeFeature = defineFeature({
  needs: [
    alarmsFeature,
    expiriesFeature,
    keysFeature,
    practiceFeature,
    projectsFeature,
    recoveryFeature,
    trustFeature,
  ],
  routes,
  handlers: (components) => ({
    ...createNodeHandlers(components, components.requestStop),
    events: createEventsHandler(components),
    metrics: createMetricsHandler(components),
  }),
})

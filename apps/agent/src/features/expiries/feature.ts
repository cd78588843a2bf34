import { expiryRoutes } from '@askee/client'
import { defineFeature } from '../../runtime/feature.ts'
import { consentsFeature } from '../consents/feature.ts'
import { volunteersFeature } from '../volunteers/feature.ts'
import { listComputerExpiries } from './computer.ts'
import { createExpiryList } from './list.ts'
import { listProjectExpiries } from './project.ts'

/** The one list of what expires soon. The status, the log, the metrics and a job's output all derive from it. */
export const expiriesFeature = defineFeature({
  needs: [consentsFeature, volunteersFeature],
  create(context, components) {
    const all = { ...context, ...components }
    return {
      expiries: createExpiryList(context, (now) => [
        ...listProjectExpiries(all, now),
        ...listComputerExpiries(all, now),
      ]),
    }
  },
  services: ({ expiries }) => [expiries],
  routes: expiryRoutes,
  handlers: ({ expiries }) => ({ expiries: expiries.list }),
})

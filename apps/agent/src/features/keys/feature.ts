import { keyRoutes } from '@askee/client'
import { defineFeature } from '../../runtime/feature.ts'
import { governorFeature } from '../governor/feature.ts'
import { invitationsFeature } from '../invitations/feature.ts'
import { createKeyHandlers } from './routes.ts'
import { openKeyUsageMonitor } from './usage-monitor.ts'

/** Rotating and revoking keys, and alarms for their unusual use. */
export const keysFeature = defineFeature({
  needs: [governorFeature, invitationsFeature],
  create: (context, { stores, governorService }) => ({
    keyUsage: openKeyUsageMonitor(context, stores.audit, governorService.rulesService),
  }),
  routes: keyRoutes,
  handlers: createKeyHandlers,
})

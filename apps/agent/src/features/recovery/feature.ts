import { recoveryRoutes } from '@askee/client'
import { openBackupHosting, openBackupService } from '@askee/recovery/node'
import { defineFeature } from '../../runtime/feature.ts'
import { computeFeature } from '../compute/feature.ts'
import { createRecoveryHandlers } from './routes.ts'

/** This node's backups, and those that it stores for others. */
export const recoveryFeature = defineFeature({
  needs: [computeFeature],
  create(context, { stores, mesh, requester }) {
    const { leaderLease, requestStop } = context
    return {
      backupHosting: openBackupHosting(context, stores, mesh),
      backups: openBackupService(context, stores, requester, mesh, leaderLease, () => requestStop('stop')),
    }
  },
  services: ({ backupHosting, backups }) => [backupHosting, backups],
  routes: recoveryRoutes,
  handlers: createRecoveryHandlers,
})

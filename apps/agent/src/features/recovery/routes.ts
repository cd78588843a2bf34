import type { RecoveryStatusView, recoveryRoutes } from '@askee/client'
import type { Uses } from '../../http/components.ts'
import type { RouteHandlers } from '../../http/register-routes.ts'

/** Handlers of the backup and failover routes. Restoring has no route, because it runs without an agent. */
export function createRecoveryHandlers(
  components: Uses<'backupHosting' | 'backups'>,
): RouteHandlers<typeof recoveryRoutes> {
  const { backups, backupHosting } = components
  const view = (): RecoveryStatusView => ({ ...backups.view(), keeps: backupHosting.list() })

  return {
    recovery: view,
    recoveryKey: async () => ({ key: await backups.paperKey() }),
    useBackupPlace: ({ body }) => backups.use(body.place).then(view),
    forgetBackupPlace: ({ body }) => backups.forget(body.place).then(view),
    backUp: () => backups.backUp().then(view),
    drill: () => backups.drill().then(view),
    keepFor: ({ body }) => backupHosting.allow(body.node, body.maxBytes).then(view),
    appointStandby: ({ body }) => backups.appointStandby(body.leaseMs).then(view),
    dismissStandby: () => backups.dismissStandby().then(view),
  }
}

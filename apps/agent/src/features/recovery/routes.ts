import type { RecoveryStatusView, recoveryRoutes } from '@askee/client'
import type { BackupHostingService, BackupService } from '@askee/recovery/node'
import type { RouteHandlers } from '../../http/register-routes.ts'

export interface RecoveryRouteComponents {
  readonly backups: BackupService
  readonly backupHosting: BackupHostingService
}

/** Handlers of the backup and failover routes. Restoring has no route, because it runs without an agent. */
export function createRecoveryHandlers({
  backups,
  backupHosting,
}: RecoveryRouteComponents): RouteHandlers<typeof recoveryRoutes> {
  const view = (): RecoveryStatusView => ({ ...backups.view(), keeps: backupHosting.list() })

  return {
    recovery: () => view(),
    recoveryKey: async () => ({ key: await backups.paperKey() }),
    useBackupPlace: async ({ body }) => {
      await backups.use(body.place)
      return view()
    },
    forgetBackupPlace: async ({ body }) => {
      await backups.forget(body.place)
      return view()
    },
    backUp: async () => {
      await backups.backUp()
      return view()
    },
    drill: async () => {
      await backups.drill()
      return view()
    },
    keepFor: async ({ body }) => {
      const { node, maxBytes } = body
      await backupHosting.allow(node, maxBytes)
      return view()
    },
    appointStandby: async ({ body }) => {
      await backups.appointStandby(body.leaseMs)
      return view()
    },
    dismissStandby: async () => {
      await backups.dismissStandby()
      return view()
    },
  }
}

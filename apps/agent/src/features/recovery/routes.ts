import { backupPlaceSchema, keepForSchema, type RecoveryView, standbySchema } from '@askee/client'
import { parse } from '@askee/core'
import type { FastifyInstance } from 'fastify'
import type { BackupHosting } from './backup-hosting.ts'
import type { BackupService } from './service.ts'

export interface RecoveryRouteParts {
  readonly backups: BackupService
  readonly backupHosting: BackupHosting
}

/** Routes for this agent's backups and for those that it hosts. Restoring needs no agent: `askee recovery restore`. */
export function recoveryRoutes(
  server: FastifyInstance,
  { backups, backupHosting }: RecoveryRouteParts,
): void {
  const view = (): RecoveryView => ({ ...backups.view(), keeps: backupHosting.list() })
  server.get('/v1/recovery', async () => view())
  server.post('/v1/recovery/key', async () => ({ key: await backups.paperKey() }))
  server.post('/v1/recovery/places', async ({ body }) => {
    await backups.use(parse(body, backupPlaceSchema).place)
    return view()
  })
  server.post('/v1/recovery/places/forget', async ({ body }) => {
    await backups.forget(parse(body, backupPlaceSchema).place)
    return view()
  })
  server.post('/v1/recovery/backup', async () => {
    await backups.backUp()
    return view()
  })
  server.post('/v1/recovery/drill', async () => {
    await backups.drill()
    return view()
  })
  server.post('/v1/recovery/keeping', async ({ body }) => {
    const { node, maxBytes } = parse(body, keepForSchema)
    await backupHosting.allow(node, maxBytes)
    return view()
  })
  server.post('/v1/recovery/standby', async ({ body }) => {
    await backups.appointStandby(parse(body, standbySchema).leaseMs)
    return view()
  })
  server.post('/v1/recovery/standby/dismiss', async () => {
    await backups.dismissStandby()
    return view()
  })
}

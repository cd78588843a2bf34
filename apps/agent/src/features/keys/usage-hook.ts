import { ROUTES } from '@askee/client'
import type { FastifyInstance } from 'fastify'
import type { KeyUsageMonitor } from './usage-monitor.ts'

/** The POST routes that sign with the user's keys or export them, each with a description for alarms. */
const KEY_USING_ROUTES: Readonly<Record<string, string>> = {
  [ROUTES.grant.path]: 'a consent was given',
  [ROUTES.agree.path]: 'a consent was given',
  [ROUTES.renew.path]: 'a consent was renewed',
  [ROUTES.resume.path]: 'a consent was resumed',
  [ROUTES.backUpKeys.path]: 'all keys were copied into a backup',
  [ROUTES.adoptRoot.path]: 'an owner root was allowed to void the identity of this computer',
  [ROUTES.recoveryKey.path]: 'the recovery key was shown',
  [ROUTES.joinFleet.path]: 'this computer joined a fleet',
}

/** Installs a server hook that tells the key usage monitor about each successful request that used the user's keys. */
export function installKeyUsageHook(
  server: FastifyInstance,
  { keyUsage }: { readonly keyUsage: KeyUsageMonitor },
): void {
  server.addHook('onResponse', async ({ method, routeOptions }, { statusCode }) => {
    const use = method === 'POST' && statusCode < 300 ? KEY_USING_ROUTES[routeOptions.url ?? ''] : undefined
    if (use !== undefined) keyUsage.used(use)
  })
}

import type { FastifyInstance } from 'fastify'
import type { KeyUsageMonitor } from './usage-monitor.ts'

/** Routes that sign with the person's keys, or give them away, and what was done then. */
const USES: Readonly<Record<string, string>> = {
  '/v1/consents': 'a consent was given',
  '/v1/consents/:id/grant': 'a consent was given',
  '/v1/consents/:id/renew': 'a consent was renewed',
  '/v1/consents/:id/resume': 'a consent was resumed',
  '/v1/keys/backup': 'all keys were copied into a backup',
  '/v1/keys/root/adoption': 'an owner root was allowed to void the identity of this computer',
  '/v1/recovery/key': 'the recovery key was shown',
  '/v1/fleet/join': 'this computer joined a fleet',
}

/** Tells of each use that succeeded. */
export function watchKeys(
  server: FastifyInstance,
  { keyUsage }: { readonly keyUsage: KeyUsageMonitor },
): void {
  server.addHook('onResponse', async ({ method, routeOptions }, { statusCode }) => {
    const use = method === 'POST' && statusCode < 300 ? USES[routeOptions.url ?? ''] : undefined
    if (use !== undefined) keyUsage.used(use)
  })
}

import type { Markers } from '@askee/behavior'
import { type BehaviorView, type StatusView, updateLookSchema } from '@askee/client'
import type { Requester, Worker } from '@askee/compute'
import type { ConsentRegistry } from '@askee/consent'
import { type BlockStore, type Mesh, parse } from '@askee/core'
import type { DeviceKey, Identity } from '@askee/keys'
import type { Libp2pMesh } from '@askee/network'
import type { Executor } from '@askee/sandbox'
import type { TrustBook } from '@askee/trust'
import type { FastifyInstance } from 'fastify'
import { z } from 'zod'
import { campaignStanding, consentStanding, decimals, executorView } from '../../http/views.ts'
import type { AuditParts } from '../audit/routes.ts'
import { standingView } from '../audit/views.ts'
import type { GovernorService } from '../governor/service.ts'
import { deviceKeyView } from '../keys/routes.ts'
import type { KeyUsageMonitor } from '../keys/usage-monitor.ts'
import type { BackupService } from '../recovery/service.ts'
import { pendingUpgrade } from '../updates/installed-version.ts'
import type { UpdateService } from '../updates/service.ts'

export interface NodeRouteParts {
  readonly mesh: Mesh & Pick<Libp2pMesh, 'exchanged' | 'listenFailures'>
  readonly worker: Worker
  readonly requester: Requester
  readonly consents: ConsentRegistry
  readonly executor: Executor
  readonly volunteer: Identity
  readonly deviceKey: DeviceKey
  readonly blocks: BlockStore
  readonly storageBytes: number
  readonly version: string
  readonly audit: AuditParts
  readonly markers: Markers | null
  readonly trust: TrustBook
  readonly backups: BackupService
  readonly keyUsage: KeyUsageMonitor
  readonly governorService: GovernorService
  readonly releases: UpdateService
  /** @throws AskeeError when the agent would not come back */
  readonly assertStartsAgain: () => Promise<void>
}

/** In one look: how many places, how new, and what is wrong. */
export function backupStanding(backups: Pick<BackupService, 'view'>): NonNullable<StatusView['backups']> {
  const { places, alarms } = backups.view()
  const times = places.flatMap(({ last }) => (last === null ? [] : [last.at]))
  return { places: places.length, newest: times.length === 0 ? null : Math.max(...times), alarms }
}

/** What this node is and does, its consents, and its peers. */
export function nodeRoutes(
  server: FastifyInstance,
  parts: NodeRouteParts,
  stop: (request: 'stop' | 'restart') => void,
): void {
  const { mesh } = parts

  server.get('/v1/status', async (): Promise<StatusView> => {
    const { credit, leases, worked, ...worker } = parts.worker.status()
    return {
      version: parts.version,
      upgradedTo: pendingUpgrade(),
      node: mesh.self,
      owner: parts.volunteer.id,
      deviceKey: deviceKeyView(parts.deviceKey),
      addresses: mesh.addresses(),
      listenProblems: mesh.listenFailures?.().map(({ message }) => message) ?? [],
      peers: mesh.peers(),
      exchanged: mesh.exchanged(),
      executor: executorView(parts.executor.describe()),
      worker: {
        ...worker,
        leases: [...leases],
        credit: decimals(credit),
        processor: parts.worker.processorUse(),
        worked: Object.fromEntries(worked),
      },
      storage: { bytes: parts.blocks.size(), maxBytes: parts.storageBytes },
      backups: backupStanding(parts.backups),
      keyAlarms: parts.keyUsage.alarms(),
      consents: await consentStanding(parts.consents.list(), parts.worker),
      campaigns: campaignStanding(parts.requester.list()),
      audit: standingView(parts.audit.log, parts.audit.watch),
    }
  })

  const behavior = (): BehaviorView[] =>
    (parts.markers?.partners() ?? []).map(({ odd, ...partner }) => ({
      ...partner,
      odd: odd && { since: odd.since },
    }))
  server.get('/v1/behavior', async () => behavior())
  server.post<{ Params: { node: string } }>('/v1/behavior/:node/accept', async ({ params }) => {
    if (parts.markers !== null) parts.trust.acquit(parts.markers.accept(params.node))
    return behavior()
  })

  const dialSchema = z.strictObject({ address: z.string().max(512) })
  server.post('/v1/peers', async (request) => ({
    node: await mesh.dial(parse(request.body, dialSchema).address),
  }))

  server.get('/v1/updates', async () => parts.releases.view())
  server.post('/v1/updates', async ({ body }) => {
    parts.releases.set(parse(body, updateLookSchema).look)
    return parts.releases.view()
  })
  server.post('/v1/updates/install', async () => {
    parts.releases.install()
    return parts.releases.view()
  })
  server.post('/v1/restart', async () => {
    await parts.assertStartsAgain()
    void parts.governorService.drain().then(() => stop('restart'))
    return parts.governorService.state()
  })
  server.post('/v1/stop', async (_request, reply) => {
    reply.raw.once('finish', () => stop('stop'))
    return reply.status(204).send()
  })
}

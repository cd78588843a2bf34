import type { NodeStatusView, nodeRoutes } from '@askee/client'
import type { Requester, Worker } from '@askee/compute'
import type { ConsentRegistry } from '@askee/consent'
import type { BlockStore, Mesh } from '@askee/core'
import type { DeviceKey, Identity } from '@askee/keys'
import type { Libp2pMesh } from '@askee/network'
import type { BackupService } from '@askee/recovery/node'
import type { Executor } from '@askee/sandbox'
import type { RouteHandlers } from '../../http/register-routes.ts'
import { summarizeCampaigns, summarizeConsents, toDecimalStrings, toExecutorView } from '../../http/views.ts'
import type { AuditService } from '../audit/service.ts'
import { toAuditHealthView } from '../audit/views.ts'
import type { GovernorService } from '../governor/service.ts'
import { toDeviceKeyView } from '../keys/routes.ts'
import type { KeyUsageMonitor } from '../keys/usage-monitor.ts'
import { detectPendingUpgrade } from '../updates/installed-version.ts'

export interface NodeRouteComponents {
  readonly mesh: Mesh & Pick<Libp2pMesh, 'exchanged' | 'listenFailures' | 'firstPeers'>
  readonly worker: Worker
  readonly requester: Requester
  readonly consents: ConsentRegistry
  readonly executor: Executor
  readonly volunteer: Identity
  readonly deviceKey: DeviceKey
  readonly blocks: BlockStore
  readonly storageBytes: number
  readonly version: string
  readonly audit: AuditService
  readonly backups: BackupService
  readonly keyUsage: KeyUsageMonitor
  readonly governorService: GovernorService
  /**
   * Checks, before a restart, that the agent will be able to start again.
   * @throws AskeeError if the next start would fail
   */
  readonly assertStartsAgain: () => Promise<void>
}

/** The number of backup targets, the time of the newest backup, and the alarms. */
export function summarizeBackups(
  backups: Pick<BackupService, 'view'>,
): NonNullable<NodeStatusView['backups']> {
  const { places, alarms } = backups.view()
  const times = places.flatMap(({ last }) => (last === null ? [] : [last.at]))
  return { places: places.length, newest: times.length === 0 ? null : Math.max(...times), alarms }
}

export function createNodeHandlers(
  components: NodeRouteComponents,
  stop: (request: 'stop' | 'restart') => void,
): Omit<RouteHandlers<typeof nodeRoutes>, 'events' | 'metrics' | 'openApi' | 'openWindow'> {
  const { mesh } = components

  return {
    status: async () => {
      const { credit, leases, worked, ...worker } = components.worker.status()
      return {
        version: components.version,
        upgradedTo: detectPendingUpgrade(),
        node: mesh.self,
        owner: components.volunteer.id,
        deviceKey: toDeviceKeyView(components.deviceKey),
        addresses: mesh.addresses(),
        listenProblems: mesh.listenFailures?.().map(({ message }) => message) ?? [],
        peers: mesh.peers(),
        firstPeers: [...(mesh.firstPeers?.() ?? [])],
        exchanged: mesh.exchanged(),
        executor: toExecutorView(components.executor.describe()),
        worker: {
          ...worker,
          leases: [...leases],
          credit: toDecimalStrings(credit),
          processor: components.worker.processorUse(),
          worked: Object.fromEntries(worked),
        },
        storage: { bytes: components.blocks.size(), maxBytes: components.storageBytes },
        backups: summarizeBackups(components.backups),
        keyAlarms: components.keyUsage.alarms(),
        consents: await summarizeConsents(components.consents.list(), components.worker),
        campaigns: summarizeCampaigns(components.requester.list()),
        audit: toAuditHealthView(components.audit.log, components.audit.watch),
      }
    },
    dial: async ({ body }) => ({
      node: await mesh.dial(body.address),
    }),
    restart: async () => {
      await components.assertStartsAgain()
      void components.governorService.drain().then(() => stop('restart'))
      return components.governorService.state()
    },
    stop: (_request, reply) => {
      reply.raw.once('finish', () => stop('stop'))
    },
  }
}

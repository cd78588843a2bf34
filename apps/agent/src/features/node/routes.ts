import { AGENT_FEATURES, type NodeStatusView, type nodeRoutes } from '@askee/client'
import { assertSecretFileReadable } from '@askee/data-directory'
import type { BackupService } from '@askee/recovery/node'
import type { Uses } from '../../http/components.ts'
import type { RouteHandlers } from '../../http/register-routes.ts'
import { listCampaignsWithTransfers, toTransfersField } from '../../http/transfer-views.ts'
import { summarizeCampaigns, summarizeConsents, toDecimalStrings, toExecutorView } from '../../http/views.ts'
import { AGENT_VERSION } from '../../version.ts'
import { toAuditHealthView } from '../audit/views.ts'
import { toDeviceKeyView } from '../keys/routes.ts'
import { createPathFilter, summarizePaths } from '../network/path-views.ts'
import { detectPendingUpgrade } from '../updates/installed-version.ts'

/** The number of backup targets, the time of the newest backup, and the alarms. */
export function summarizeBackups(backups: BackupService): NonNullable<NodeStatusView['backups']> {
  const { places, alarms } = backups.view()
  const times = places.flatMap(({ last }) => (last === null ? [] : [last.at]))
  return { places: places.length, newest: times.length === 0 ? null : Math.max(...times), alarms }
}

export function createNodeHandlers(
  components: Uses<
    | 'alarms'
    | 'audit'
    | 'backups'
    | 'blocks'
    | 'consents'
    | 'executor'
    | 'expiries'
    | 'governorService'
    | 'keyUsage'
    | 'mesh'
    | 'relaySettings'
    | 'requester'
    | 'contributions'
    | 'warnings'
    | 'worker'
  >,
  stop: (request: 'stop' | 'restart') => void,
): Omit<RouteHandlers<typeof nodeRoutes>, 'events' | 'metrics' | 'openApi' | 'openWindow'> {
  const { init, secrets, mesh, governorService } = components

  return {
    status: async ({ query }) => {
      const own = components.worker.status()
      const { credit, leases, worked, ...worker } = { ...own, ...components.contributions.addInherited(own) }
      const total = components.requester.countCampaigns()
      const campaigns = summarizeCampaigns(listCampaignsWithTransfers(components.requester, 'running'), total)
      const entries = components.consents.list()
      const needsPath = createPathFilter(entries, campaigns.running.length > 0)
      const volunteerWarnings = components.warnings.view()
      return {
        version: AGENT_VERSION,
        features: [...AGENT_FEATURES],
        upgradedTo: detectPendingUpgrade(),
        options: init.options && [...init.options],
        alarms: components.alarms.list(),
        expiries: components.expiries.list(),
        node: mesh.self,
        owner: secrets.owner.id,
        deviceKey: toDeviceKeyView(secrets.deviceKey),
        addresses: mesh.addresses(),
        listenProblems: mesh.listenFailures?.().map(({ message }) => message) ?? [],
        certificateProblem: init.certificateProblem?.(),
        ...(volunteerWarnings.total > 0 && { volunteerWarnings }),
        peers: query.peers === 0 ? [] : mesh.peers().slice(0, query.peers),
        connections: mesh.connectionStats(),
        firstPeers: [...(mesh.firstPeers?.() ?? [])],
        ...summarizePaths(mesh.paths(), query.peers, needsPath),
        stunServers: components.relaySettings.stunServers(),
        exchanged: mesh.exchanged(),
        executor: toExecutorView(components.executor.describe()),
        worker: {
          ...worker,
          leases: [...leases],
          credit: toDecimalStrings(credit),
          processor: components.worker.processorUse(),
          worked: Object.fromEntries(worked),
        },
        storage: {
          bytes: components.blocks.size() + components.requester.storedBytes(),
          maxBytes: init.storageBytes,
        },
        ...toTransfersField(components.worker.transfers()),
        uploadBytesPerSecond: mesh.uploadRate(),
        traffic: governorService.traffic(),
        stayAwake: governorService.stayAwake(),
        backups: summarizeBackups(components.backups),
        damage: secrets.damage.view(),
        keyAlarms: components.keyUsage.alarms(),
        consents: await summarizeConsents(entries, components.worker),
        campaigns,
        audit: toAuditHealthView(components.audit.log, components.audit.watch),
      }
    },
    dial: async ({ body }) => ({ node: await mesh.dial(body.address) }),
    restart: async () => {
      // Refuse the restart if the next start would fail.
      await assertSecretFileReadable(init.deviceKey)
      void governorService.drain().then(() => stop('restart'))
      return governorService.state()
    },
    stop: (_request, reply) => {
      reply.raw.once('finish', () => stop('stop'))
    },
  }
}

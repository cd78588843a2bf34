import { createNodeKeyService } from '@askee/agent/keys'
import { AGENT_VERSION } from '@askee/agent/version'
import { createCampaignTopicRules } from '@askee/compute-protocol/topic'
import {
  createConsentInventory,
  createConsentRegistry,
  createConsentTopicRules,
  createRevocationExchange,
  createRevocationStore,
  createTableAuditSink,
} from '@askee/consent'
import {
  type ComponentsOf,
  createFeatures,
  type Feature,
  type FeatureDefinition,
  type Features,
  type NodeId,
  startAll,
} from '@askee/core'
import { GIB, SECOND } from '@askee/core/units'
import { createInvitationService } from '@askee/discovery'
import { createKeyTopicRules } from '@askee/keys'
import { createLibp2pMesh } from '@askee/network'
import { Contributions, contributionsSchema, ProjectFollower, ProjectReader } from '@askee/projects'
import { CONSENT_MIGRATIONS } from '@askee/store'
import { mountDatabases, openDatabase } from '@askee/store/browser'
import { useInstrumentationWorker } from '@askee/wasm/browser'
import { createWorker, type Worker, type WorkerComponents } from '@askee/worker'
import { getAsset, startWorker } from '../assets.ts'
import { openBrowserBlockStore } from '../storage/block-store.ts'
import { openJsonFile } from '../storage/json-file.ts'
import { openBrowserKeyStore } from '../storage/key-store.ts'
import { PORTS } from './ports.ts'

/** A tab is closed without warning, and loses the work since its last checkpoint. */
const CHECKPOINT_PERIOD = 20 * SECOND
/**
 * One running and one waiting task, so that a closed tab holds up little. With more, the worker would offer a work buffer, and
 * requesters would await a closed tab for days.
 */
const LEASES_PER_SLOT = 2

export interface TabNodeInit
  extends Required<Pick<WorkerComponents, 'executor' | 'admitDownload'>>,
    Pick<WorkerComponents, 'credentials'> {
  readonly folder: FileSystemDirectoryHandle
  readonly peers: readonly string[]
  readonly slots: number
  readonly memoryBytes: number
}

function defineFeature<const Needs extends Features = [], Provides = unknown>(
  definition: FeatureDefinition<TabNodeInit, Needs, [], Provides>,
): Feature<ComponentsOf<Needs> & Provides> {
  return definition
}

const storageFeature = defineFeature({
  async create({ folder }) {
    await mountDatabases(folder, getAsset('tab-sqlite.wasm'))
    const { quota = GIB } = await navigator.storage.estimate()
    const blockFolder = await folder.getDirectoryHandle('blocks', { create: true })
    // The databases need the rest of the quota.
    const blocks = await openBrowserBlockStore(blockFolder, 0.8 * quota)
    const store = openBrowserKeyStore(PORTS.random)
    const [identity, owner] = [await store.identity('node'), await store.identity('owner')]
    const database = openDatabase('consents', CONSENT_MIGRATIONS)
    const audit = createTableAuditSink(database)
    const consents = createConsentRegistry(
      { ...PORTS, database, volunteer: owner, audit },
      { subject: identity.id },
    )
    const hasLiveConsent = (peer: NodeId): boolean => consents.hasLiveConsent(peer)
    return { blocks, store, identity, owner, database, audit, consents, hasLiveConsent }
  },
})

const networkFeature = defineFeature({
  needs: [storageFeature],
  create({ peers }, { identity, blocks, hasLiveConsent }) {
    const { clock } = PORTS
    /** The worker decides who may fetch a block, but needs the mesh first. */
    const blockAccess: { worker?: Worker } = {}
    const mesh = createLibp2pMesh(
      { ...PORTS, identity, blocks },
      {
        network: 'public',
        listen: [],
        bootstrap: peers,
        minimumPeers: 1,
        dht: 'client',
        mdns: 'off',
        upnp: 'off',
        autonat: 'off',
        topics: new Map([
          ...createCampaignTopicRules(clock),
          ...createConsentTopicRules(clock),
          ...createKeyTopicRules(clock),
        ]),
        isKnown: hasLiveConsent,
        mayFetch: (peer, digest) => blockAccess.worker?.mayFetch(peer, digest) ?? false,
        paceServing: async (...request) => blockAccess.worker?.paceServing(...request),
      },
    )
    return { mesh, blockAccess }
  },
  services: ({ mesh }) => [mesh],
})

const keysFeature = defineFeature({
  needs: [networkFeature],
  create(_init, { identity, owner, store, mesh, audit, hasLiveConsent }) {
    const keys = createNodeKeyService({
      ...PORTS,
      identity,
      owner: owner.id,
      store,
      // The page has no Zstandard decoder.
      mesh: {
        ...mesh,
        getBlock: (digest, options) => mesh.getBlock(digest, { ...options, compressed: false }),
      },
      audit,
      sealLog: () => {},
      isKnown: hasLiveConsent,
      isAdmitted: hasLiveConsent,
    })
    return { keys, sessions: { ...PORTS, mesh: keys.conversations.mesh } }
  },
  services: ({ keys }) => [keys],
})

const computeFeature = defineFeature({
  needs: [keysFeature],
  create(init, { sessions, keys, database, consents, hasLiveConsent, identity, blocks, blockAccess }) {
    const { slots, memoryBytes, executor, admitDownload, credentials } = init
    useInstrumentationWorker((...listeners) => startWorker('tab-pass.js', ...listeners))
    const revocations = createRevocationExchange({
      ...sessions,
      registry: consents,
      statusKey: () => keys.signer('status'),
      book: createRevocationStore({ database, clock: PORTS.clock }),
    })
    const holdings = createConsentInventory(database)
    const gate = { consents, endings: consents, uses: consents, holdings, hasLiveConsent, admitDownload }
    const worker = createWorker(
      { ...sessions, ...gate, identity, executor, blocks, ...(credentials && { credentials }) },
      {
        version: AGENT_VERSION,
        journal: 'ledger',
        slots,
        memoryBytes,
        queue: LEASES_PER_SLOT * slots,
        share: 1,
        checkpointPeriod: CHECKPOINT_PERIOD,
      },
    )
    blockAccess.worker = worker
    return { worker, revocations }
  },
  services: ({ worker, revocations }) => [worker, revocations],
})

const invitationsFeature = defineFeature({
  needs: [networkFeature],
  create(_init, { mesh }) {
    // The page passes the invitation's peers at every start, so they need no storage.
    const memory = { read: () => undefined, write: () => {} }
    return { invitations: createInvitationService({ ...PORTS, mesh, memory, answerTo: () => 'yes' }) }
  },
})

const projectsFeature = defineFeature({
  needs: [computeFeature],
  async create({ folder }, { mesh, consents, worker }) {
    const stored = await openJsonFile(folder, 'contributions.json', contributionsSchema, PORTS.logger)
    const contributions = new Contributions(PORTS.clock, stored)
    const uncached = { read: () => undefined, write: () => {} }
    const reader = new ProjectReader({ ...PORTS, mesh, stored: uncached, skipsPictures: true })
    const busyProjects = () => new Set(worker.status().leases.map(({ requester }) => requester))
    const follower = new ProjectFollower({ ...PORTS, mesh, consents, contributions, reader, busyProjects })
    worker.onCompleted((task) => follower.addTask(task))
    worker.onSettled((task) => follower.addVerdict(task))
    return { contributions, reader, follower }
  },
  services: ({ follower }) => [follower],
})

/** The features of a tab: those of an agent that work for a requester. */
const FEATURES = [
  storageFeature,
  networkFeature,
  keysFeature,
  computeFeature,
  invitationsFeature,
  projectsFeature,
] as const

export type TabNode = ComponentsOf<typeof FEATURES> & { start(): Promise<unknown> }

export async function composeNode(init: TabNodeInit): Promise<TabNode> {
  const { components, services } = await createFeatures(FEATURES, init)
  return { ...components, start: () => startAll(services) }
}

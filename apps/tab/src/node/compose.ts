import { createNodeKeyService } from '@askee/agent/keys'
import { AGENT_VERSION } from '@askee/agent/version'
import { createCampaignTopicRules, createWorker, type Worker, type WorkerComponents } from '@askee/compute'
import {
  CONSENT_MIGRATIONS,
  type ConsentRegistry,
  createConsentInventory,
  createConsentRegistry,
  createConsentTopicRules,
  createRevocationExchange,
  createRevocationStore,
  createTableAuditSink,
} from '@askee/consent'
import { type Mesh, type NodeId, startAll } from '@askee/core'
import { GIB, SECOND } from '@askee/core/units'
import { createInvitationService, type InvitationService } from '@askee/discovery'
import { createKeyTopicRules } from '@askee/keys'
import { createLibp2pMesh } from '@askee/network'
import { mountDatabases, openDatabase } from '@askee/store/browser'
import { useInstrumentationWorker } from '@askee/wasm/browser'
import { getAsset, startWorker } from '../assets.ts'
import { openBrowserBlockStore } from '../storage/block-store.ts'
import { openBrowserKeyStore } from '../storage/key-store.ts'
import { PORTS } from './ports.ts'

/** A tab is closed without warning, and loses the work since its last checkpoint. */
const CHECKPOINT_PERIOD = 20 * SECOND
/**
 * One running and one waiting task, so that a closed tab holds up little. With more, the worker would offer a work buffer, and
 * requesters would await a closed tab for days.
 */
const LEASES_PER_SLOT = 2

export interface TabNodeInit extends Required<Pick<WorkerComponents, 'executor' | 'admitDownload'>> {
  readonly folder: FileSystemDirectoryHandle
  readonly peers: readonly string[]
  readonly slots: number
  readonly memoryBytes: number
}

export interface TabNode {
  readonly mesh: Mesh
  readonly consents: ConsentRegistry
  readonly invitations: InvitationService
  readonly worker: Worker
  start(): Promise<unknown>
}

/** The composition root: the parts of an agent that work for a requester. */
export async function composeNode(init: TabNodeInit): Promise<TabNode> {
  const { folder, peers, slots, memoryBytes, executor, admitDownload } = init
  const { clock, random } = PORTS
  useInstrumentationWorker((...listeners) => startWorker('tab-pass.js', ...listeners))
  await mountDatabases(folder, getAsset('tab-sqlite.wasm'))
  const { quota = GIB } = await navigator.storage.estimate()
  // The databases need the rest of the quota.
  const blocks = await openBrowserBlockStore(
    await folder.getDirectoryHandle('blocks', { create: true }),
    0.8 * quota,
  )
  const store = openBrowserKeyStore(random)
  const [identity, owner] = [await store.identity('node'), await store.identity('owner')]
  const database = openDatabase('consents', CONSENT_MIGRATIONS)
  const audit = createTableAuditSink(database)
  const consents = createConsentRegistry(
    { ...PORTS, database, volunteer: owner, audit },
    { subject: identity.id },
  )
  const hasLiveConsent = (peer: NodeId): boolean => consents.hasLiveConsent(peer)

  const mesh: Mesh = createLibp2pMesh(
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
      mayFetch: (peer, digest) => worker.mayFetch(peer, digest),
      paceServing: (...request) => worker.paceServing(...request),
    },
  )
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
  const sessions = { ...PORTS, mesh: keys.conversations.mesh }
  const revocations = createRevocationExchange({
    ...sessions,
    registry: consents,
    statusKey: () => keys.signer('status'),
    book: createRevocationStore({ database, clock }),
  })
  const holdings = createConsentInventory(database)
  const gate = { consents, endings: consents, uses: consents, holdings, hasLiveConsent, admitDownload }
  const worker: Worker = createWorker(
    { ...sessions, ...gate, identity, executor, blocks },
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
  // The page passes the invitation's peers at every start, so they need no storage.
  const memory = { read: () => undefined, write: () => {} }
  const invitations = createInvitationService({ ...PORTS, mesh, memory, answerTo: () => 'yes' })
  return { mesh, consents, invitations, worker, start: () => startAll([mesh, keys, worker, revocations]) }
}

import { join } from 'node:path'
import { createCampaignTopicRules, createWorker, type Worker, type WorkerInit } from '@askee/compute'
import {
  createConsentInventory,
  createConsentTopicRules,
  createRevocationExchange,
  createRevocationStore,
} from '@askee/consent'
import { testRegistry } from '@askee/consent/testing'
import {
  type Mesh,
  type NodeId,
  silentLogger,
  startAll,
  systemClock,
  systemRandom,
  systemTimers,
} from '@askee/core'
import { createMemoryBlockStore } from '@askee/core/testing'
import { createInvitationService, parseInvitationLink } from '@askee/discovery'
import { createIdentity, createKeyTopicRules, openKeyStore, openSoftwareDeviceKey } from '@askee/keys'
import { createLibp2pMesh, type Libp2pMeshInit } from '@askee/network'
import type { Executor } from '@askee/sandbox'
import { createProofExchange, createProofTopicRules, createReportTopicRules } from '@askee/trust'
import { createNodeKeyService } from '../../apps/agent/src/features/keys/service.ts'

const PORTS = { clock: systemClock, timers: systemTimers, random: systemRandom, logger: silentLogger }
/** A trust store that knows no cheats. */
const NO_PROOFS = {
  kinds: {},
  book: { wants: () => false, isolate: () => false, convicted: () => [], proofsOf: () => [] },
}

/**
 * Starts the parts of an agent that work for a requester, and accepts an invitation: the product's libp2p node, keys, sessions,
 * consents and worker. Only the keys are on disk. It has no audit log, personality, governor or control API, and listens on
 * no port, so it costs a fraction of a whole agent.
 */
export async function startLightVolunteer(
  directory: string,
  link: string,
  executor: Executor,
  meshInit: Partial<Libp2pMeshInit>,
  workerInit: WorkerInit = {},
): Promise<Mesh & { readonly worker: Worker; leave(): Promise<void> }> {
  const { clock, random } = PORTS
  const identity = createIdentity(random)
  const blocks = createMemoryBlockStore()
  const topics = new Map([
    ...createCampaignTopicRules(clock),
    ...createConsentTopicRules(clock),
    ...createKeyTopicRules(clock),
    ...createProofTopicRules(NO_PROOFS),
    ...createReportTopicRules(clock),
  ])
  const mesh = createLibp2pMesh(
    { ...PORTS, identity, blocks },
    { network: 'public', listen: [], mdns: 'off', upnp: 'off', topics, ...meshInit },
  )
  const { registry: consents, volunteer: owner, database } = testRegistry(identity.id)
  const hasLiveConsent = (peer: NodeId): boolean => consents.hasLiveConsent(peer)
  const deviceKey = await openSoftwareDeviceKey({ path: join(directory, 'device'), random })
  const keys = createNodeKeyService({
    ...PORTS,
    identity,
    owner: owner.id,
    store: await openKeyStore({ directory: join(directory, 'keys'), deviceKey, random }),
    mesh,
    audit: { append: async () => ({ index: 0, leaf: '' }) },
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
  const gate = { consents, endings: consents, uses: consents, holdings, hasLiveConsent }
  const secrets = [parseInvitationLink(link).secret ?? []].flat()
  const credentials = () => ({ name: null, secrets, certificate: null })
  const worker = createWorker({ ...sessions, ...gate, identity, executor, blocks, credentials }, workerInit)
  const proofs = createProofExchange({ ...PORTS, ...NO_PROOFS, mesh })
  const memory = { read: () => undefined, write: () => {} }
  const invitations = createInvitationService({ ...PORTS, mesh, memory, answerTo: () => 'yes' })
  const leave = await startAll([mesh, keys, executor, proofs, worker, revocations, invitations])

  const { manifest, peers } = await invitations.open(link)
  const { id, manifest: terms } = consents.invite(manifest)
  consents.grant(id, consents.review(id, {}, executor.describe().tier).textDigest)
  invitations.remember(id, peers, terms.until)
  await invitations.meet()
  return Object.assign(mesh, { worker, leave })
}

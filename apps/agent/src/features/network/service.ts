import { sealLog } from '@askee/audit'
import type { Markers, MarkersComponents } from '@askee/behavior'
import { computeTopics } from '@askee/compute'
import { consentTopics } from '@askee/consent'
import type { NodeId } from '@askee/core'
import { keyTopics } from '@askee/keys'
import type { Libp2pMesh, Libp2pMeshInit } from '@askee/network'
import { fileSealing } from '@askee/store'
import { type ProofTopicParts, proofTopics, reportTopics } from '@askee/trust'
import type { AgentContext } from '../../runtime/context.ts'
import type { AgentStores } from '../../runtime/stores.ts'
import { openMarkers } from '../behavior/markers.ts'
import { type OwnerRoot, openOwnerRoot } from '../keys/owner-root.ts'
import { createNodeKeys, type NodeKeys } from '../keys/service.ts'

/** How this node meets others: the mesh, its keys and conversations, and the owner's root. */
export interface NetworkService {
  readonly mesh: Libp2pMesh
  readonly nodeKeys: NodeKeys
  readonly ownerRoot: OwnerRoot
  /** Null where the owner wants none. */
  readonly markers: Markers | null
}

/** What the mesh asks of the work; called only once the agent runs. */
export interface NetworkCallbacks
  extends Required<Pick<Libp2pMeshInit, 'mayFetch' | 'paceServing' | 'chooseRelays'>>,
    Pick<MarkersComponents, 'manner'> {
  /** Whether this node has business with a peer, which then comes before strangers. */
  readonly isKnown: (peer: NodeId) => boolean
  /** Whether the owner let a peer in. */
  readonly isAdmitted: (peer: NodeId) => boolean
}

/** Makes them; nothing is sent before they are started. @throws AskeeError `agent/owner-root`, `keys/*`, `codec/*` */
export async function createNetworkService(
  base: AgentContext,
  { audit, auditDatabase: database, blocks }: AgentStores,
  trust: ProofTopicParts,
  { mayFetch, paceServing, chooseRelays, isKnown, isAdmitted, manner }: NetworkCallbacks,
): Promise<NetworkService> {
  const { init, paths, secrets, clock, timers, random, logger } = base
  const { node: identity, keyStore: store, sealing } = secrets
  const mesh = base.createMesh(
    { identity, blocks, clock, timers, random, logger },
    {
      listen: init.listen,
      bootstrap: init.bootstrap,
      network: init.network,
      mdns: init.localDiscovery === 'mdns' ? 'on' : 'off',
      relayServer: init.relay,
      memory: { directory: paths.peers, sealing: fileSealing(random, sealing.key, 'peers') },
      topics: new Map([
        ...computeTopics(clock),
        ...consentTopics(clock),
        ...keyTopics(clock),
        ...proofTopics(trust),
        ...reportTopics(clock),
      ]),
      mayFetch,
      paceServing,
      chooseRelays,
      ...(init.network === 'local' ? { allowInbound: ['/ip4/127.0.0.1'] } : {}),
    },
  )
  const markers = openMarkers(base, { isKnown, manner })
  const nodeKeys = createNodeKeys({
    identity,
    owner: secrets.owner.id,
    store,
    mesh,
    audit,
    sealLog: (key, next) => sealLog({ log: audit, database, node: identity.id, clock }, key, next),
    clock,
    timers,
    random,
    logger,
    isKnown,
    formOf: markers?.formOf,
    isAdmitted: (id) => ownerRoot.tie()?.root === id || isAdmitted(id),
  })
  const ownerRoot = await openOwnerRoot({ identity, store, voids: nodeKeys.voids, audit, clock })
  return { mesh, nodeKeys, ownerRoot, markers }
}

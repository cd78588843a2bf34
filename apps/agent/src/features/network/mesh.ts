import { createCampaignTopicRules } from '@askee/compute-protocol/topic'
import { createConsentTopicRules } from '@askee/consent'
import { createKeyTopicRules } from '@askee/keys'
import { type Libp2pMesh, type Libp2pMeshInit, proxyFromEnvironment } from '@askee/network'
import type { Requester } from '@askee/requester'
import { createFileCipher } from '@askee/store'
import {
  createNoticeTopicRules,
  createProofTopicRules,
  createReportTopicRules,
  type ProofTopicComponents,
  type TrustStore,
} from '@askee/trust'
import type { Router } from '@askee/trust/routing'
import type { Worker } from '@askee/worker'
import type { AgentContext } from '../../runtime/context.ts'
import type { AgentStores } from '../../runtime/stores.ts'
import type { KnownPeers } from './known-peers.ts'

/** Decides which peers may fetch a block from this node, and how fast. Until `delegateTo` is called, it refuses all peers. */
export interface BlockServingPolicy
  extends Required<Pick<Libp2pMeshInit, 'mayFetch' | 'paceServing' | 'onServing'>> {
  /** Hands the decisions to the requester and the worker. They need the mesh, and so are created after it and its policy. */
  delegateTo(owners: BlockOwners): void
}

interface BlockOwners {
  readonly requester: Pick<Requester, 'mayFetch' | 'onServing'>
  readonly worker: Pick<Worker, 'mayFetch' | 'paceServing' | 'onServing'>
}

export function createBlockServingPolicy(): BlockServingPolicy {
  let owners: BlockOwners | undefined
  return {
    delegateTo(next) {
      owners = next
    },
    mayFetch: (peer, digest) =>
      owners !== undefined &&
      (owners.requester.mayFetch(peer, digest) || owners.worker.mayFetch(peer, digest)),
    paceServing: async (peer, digest, bytes, signal) =>
      owners?.worker.paceServing(peer, digest, bytes, signal),
    onServing(peer, digest, progress) {
      owners?.requester.onServing(peer, digest, progress)
      owners?.worker.onServing(peer, digest, progress)
    },
  }
}

export interface AgentMeshComponents {
  /** Validates gossiped proofs of misbehavior, and knows which peers are excluded. */
  readonly proofs: ProofTopicComponents & {
    readonly book: Pick<TrustStore, 'stopped' | 'mayWork' | 'onStopped'>
  }
  /** Ranks the relay nodes through which this node can be reached. */
  readonly routes: Pick<Router, 'relays'>
  readonly blockAccess: BlockServingPolicy
  /** Decides which peers keep their connections when the node is full. */
  readonly knownPeers: KnownPeers
}

/** Creates the libp2p mesh with the gossip topics of all features. Nothing is sent before the mesh is started. */
export function createAgentMesh(
  base: AgentContext,
  { blocks }: AgentStores,
  { proofs, routes, blockAccess, knownPeers }: AgentMeshComponents,
): Libp2pMesh {
  const { init, paths, secrets, clock, timers, random, logger } = base
  const { node: identity, sealing } = secrets
  const { stopped, mayWork, onStopped } = proofs.book
  return base.createMesh(
    { identity, blocks, clock, timers, random, logger },
    {
      listen: init.listen,
      announce: init.announce ?? [],
      tls: init.tls,
      proxy: proxyFromEnvironment(),
      bootstrap: init.bootstrap,
      network: init.network,
      mdns: init.localDiscovery === 'mdns' ? 'on' : 'off',
      relayServer: init.relay,
      maxConnections: init.maxConnections,
      isKnown: knownPeers.isKnown,
      isPartner: knownPeers.isPartner,
      isDormant: knownPeers.isDormant,
      excluded: { has: (peer) => stopped.has(peer) && !mayWork(peer), onAdded: onStopped },
      memory: { directory: paths.peers, sealing: createFileCipher(random, sealing.key, 'peers') },
      topics: new Map([
        ...createCampaignTopicRules(clock),
        ...createConsentTopicRules(clock),
        ...createKeyTopicRules(clock),
        ...createProofTopicRules(proofs),
        ...createReportTopicRules(clock),
        ...createNoticeTopicRules(clock),
      ]),
      mayFetch: blockAccess.mayFetch,
      paceServing: blockAccess.paceServing,
      onServing: blockAccess.onServing,
      chooseRelays: (known, count, taken) => routes.relays(known, count, taken),
    },
  )
}

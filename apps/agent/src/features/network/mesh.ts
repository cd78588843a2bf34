import { createCampaignTopicRules } from '@askee/compute'
import { createConsentTopicRules } from '@askee/consent'
import { createKeyTopicRules } from '@askee/keys'
import { type Libp2pMesh, proxyFromEnvironment } from '@askee/network'
import type { Router } from '@askee/routing'
import { createFileCipher } from '@askee/store'
import { createProofTopicRules, createReportTopicRules, type ProofTopicComponents } from '@askee/trust'
import type { AgentContext } from '../../runtime/context.ts'
import type { AgentStores } from '../../runtime/stores.ts'
import type { BlockServingPolicy } from './block-access.ts'

export interface AgentMeshComponents {
  /** Validates gossiped proofs of misbehavior. */
  readonly proofs: ProofTopicComponents
  /** Ranks the relay nodes through which this node can be reached. */
  readonly routes: Pick<Router, 'relays'>
  readonly blockAccess: BlockServingPolicy
}

/** Creates the libp2p mesh with the gossip topics of all features. Nothing is sent before the mesh is started. */
export function createAgentMesh(
  base: AgentContext,
  { blocks }: AgentStores,
  { proofs, routes, blockAccess }: AgentMeshComponents,
): Libp2pMesh {
  const { init, paths, secrets, clock, timers, random, logger } = base
  const { node: identity, sealing } = secrets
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
      memory: { directory: paths.peers, sealing: createFileCipher(random, sealing.key, 'peers') },
      topics: new Map([
        ...createCampaignTopicRules(clock),
        ...createConsentTopicRules(clock),
        ...createKeyTopicRules(clock),
        ...createProofTopicRules(proofs),
        ...createReportTopicRules(clock),
      ]),
      mayFetch: blockAccess.mayFetch,
      paceServing: blockAccess.paceServing,
      chooseRelays: (known, count, taken) => routes.relays(known, count, taken),
      ...(init.network === 'local' ? { allowInbound: ['/ip4/127.0.0.1'] } : {}),
    },
  )
}

import { networkRoutes } from '@askee/client'
import { defineFeature } from '../../runtime/feature.ts'
import { PROOF_VERIFIERS } from '../trust/service.ts'
import { trustStoreFeature } from '../trust/store-feature.ts'
import { listActiveVolunteers } from '../volunteers/roster.ts'
import { createKnownPeers } from './known-peers.ts'
import { createAgentMesh, createBlockServingPolicy } from './mesh.ts'
import { openRelaySettings } from './relay-settings.ts'

/** The mesh, its relay settings and known peers, and who may fetch which block. */
export const networkFeature = defineFeature({
  needs: [trustStoreFeature],
  create(context, { stores, consents, trust, routes }) {
    const blockAccess = createBlockServingPolicy()
    const knownPeers = createKnownPeers(consents, context.clock)
    for (const node of listActiveVolunteers(trust.volunteers, context.clock.now()))
      knownPeers.addVolunteer(node)
    const proofs = { book: trust, kinds: PROOF_VERIFIERS }
    const mesh = createAgentMesh(context, stores, { proofs, routes, blockAccess, knownPeers })
    context.leaderLease.reachBy(mesh)
    trust.onStopped(() => mesh.reroute())
    return { mesh, knownPeers, blockAccess, relaySettings: openRelaySettings(context, mesh) }
  },
  services: ({ mesh }) => [mesh],
  routes: networkRoutes,
  handlers: ({ init, mesh, relaySettings }) => ({
    relaySettings: relaySettings.get,
    setRelaySettings: ({ body }) => {
      relaySettings.set(body)
      return body
    },
    testRelay: ({ body, signal }) => {
      const stun = body.stun ?? init.stun
      return mesh.testRelay(body.relay, { stun: stun ? [stun] : [], signal })
    },
  }),
})

import { defineFeature } from '../../runtime/feature.ts'
import { applyIsolationTiers } from '../behavior/tiers.ts'
import { createSuspendableGate } from '../consents/suspendable-gate.ts'
import { invitationStoreFeature } from '../invitations/store-feature.ts'
import { keyStoreFeature } from '../keys/store-feature.ts'
import { trustGossipFeature } from '../trust/gossip-feature.ts'
import { executorsFeature } from './executors-feature.ts'
import { createComputeService } from './service.ts'

/** The requester, the worker, and the services that revoke consents. */
export const computeFeature = defineFeature({
  needs: [keyStoreFeature, executorsFeature, trustGossipFeature, invitationStoreFeature],
  create(context, components) {
    const { stores, consents, audit, markers, sentinel, suspectedProjects, executor } = components
    const { watch } = audit
    // An alarm suspends the project's consents. The gate stays closed even if one of them becomes live again.
    const unsuspected = createSuspendableGate(watch.gate(consents), ({ requester }) =>
      suspectedProjects.has(requester) ? "another computer may be using the project's key" : undefined,
    )
    const gate = {
      ...applyIsolationTiers(unsuspected, [markers, sentinel], () => executor.describe().tier),
      isAwaitingWitness: () => !watch.inquiry.isAnswered(),
    }
    const parts = { ...components, gate, isStopped: () => watch.health.isHeld() }
    const compute = createComputeService(context, stores, parts, context.decorators)
    components.blockAccess.delegateTo(compute)
    components.knownPeers.observe(compute.requester, stores.revocations)
    components.personality.observeCredit(() => compute.worker.status().credit)
    watch.health.onAlarm(() => compute.worker.presentCredentials())
    return compute
  },
  // The exchange starts after the listeners for the revocations that it receives.
  services: ({ requester, worker, revocationExchange, consentService }) => [
    requester,
    worker,
    revocationExchange,
    consentService,
  ],
})

import { defineFeature } from '../../runtime/feature.ts'
import { behaviorFeature } from '../behavior/feature.ts'
import { openKeyServices } from './open.ts'

/** The node's keys, its encrypted sessions and its owner root. */
export const keyStoreFeature = defineFeature({
  needs: [behaviorFeature],
  create: (context, { stores, mesh, knownPeers, markers }) =>
    openKeyServices(context, stores, { mesh, knownPeers, markers }),
  services: ({ nodeKeys }) => [nodeKeys, nodeKeys.identityRevocations],
})

import { createTrustBasedRouter } from '@askee/requester'
import { defineFeature } from '../../runtime/feature.ts'
import { storageFeature } from '../storage/feature.ts'
import { openTrustStore } from './service.ts'

/** What this node has observed of others, and the ranking that follows from it. */
export const trustStoreFeature = defineFeature({
  needs: [storageFeature],
  create(context) {
    const trust = openTrustStore(context)
    return { trust, routes: createTrustBasedRouter(trust) }
  },
  services: ({ trust }) => [trust],
})

import { behaviorRoutes } from '@askee/client'
import { defineFeature } from '../../runtime/feature.ts'
import { personalityFeature } from '../personality/feature.ts'
import { openBehavioralMarkers } from './markers.ts'
import { createBehaviorHandlers } from './routes.ts'
import { openSentinel } from './sentinel.ts'

/** Markers that expose impostors, and the sentinel that watches telemetry. */
export const behaviorFeature = defineFeature({
  needs: [personalityFeature],
  create(context, { knownPeers, personality, trust }) {
    const { traits: manner, quirks } = personality
    const markers = openBehavioralMarkers(context, { isKnown: knownPeers.isKnown, manner, quirks })
    markers?.onAlarm((peer) => trust.suspect(peer))
    markers?.onDemotion((peer, score) => trust.reportBehavior(peer, score, 'behavior'))
    return { markers, sentinel: openSentinel(context, trust) }
  },
  services: ({ markers, sentinel }) => [markers, sentinel],
  routes: behaviorRoutes,
  handlers: createBehaviorHandlers,
})

import { defineFeature } from '../../runtime/feature.ts'
import { suspectedProjectsFeature } from '../alarms/suspected-projects.ts'
import { personalityFeature } from '../personality/feature.ts'
import { openBehavioralMarkers } from './markers.ts'
import { openSentinel } from './sentinel.ts'

/** Markers that expose impostors, and the sentinel that watches telemetry. The alarms feature serves their routes. */
export const behaviorFeature = defineFeature({
  needs: [personalityFeature, suspectedProjectsFeature],
  create(context, { knownPeers, personality, suspectedProjects, trust }) {
    const { traits: manner, quirks } = personality
    const markers = openBehavioralMarkers(context, { isKnown: knownPeers.isKnown, manner, quirks })
    if (markers !== null) suspectedProjects.addDetector((peer) => markers.alarmOf(peer) !== null)
    markers?.onAlarm((peer) => {
      suspectedProjects.suspend(peer)
      trust.suspect(peer)
    })
    markers?.onDemotion((peer, score) => trust.reportBehavior(peer, score, 'behavior'))
    return { markers, sentinel: openSentinel(context, trust) }
  },
  services: ({ markers, sentinel, suspectedProjects }) => [
    markers,
    sentinel,
    {
      // A crash may have left an alarm without its suspension.
      async start() {
        for (const { peer, alarm } of markers?.partners() ?? [])
          if (alarm !== null) suspectedProjects.suspend(peer)
      },
      stop: async () => {},
    },
  ],
})

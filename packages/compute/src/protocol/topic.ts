import type { Clock, TopicName, TopicRules } from '@askee/core'
import { isFromFuture, isPastDeadline, MAX_MANIFEST_BYTES, verifyAnnouncement } from './manifest.ts'

/** The pubsub topic for signed manifests of versions 1 and 2, which every release supports. */
export const CAMPAIGN_TOPIC: TopicName = '/askee/topic/campaigns/1'
/** The topic for manifests of version 3 and above. On `CAMPAIGN_TOPIC`, first-release nodes would penalize their senders. */
export const CAMPAIGN_TOPIC_V2: TopicName = '/askee/topic/campaigns/2'

/** The topic on which a manifest of this version is announced. */
export function topicForManifest({ v }: { readonly v: number }): TopicName {
  return v < 3 ? CAMPAIGN_TOPIC : CAMPAIGN_TOPIC_V2
}

const ENVELOPE = 256
/**
 * Maximum announcements per second from one requester, which bounds what volunteers spend on verifying them. A campaign is
 * announced every second at first and later once a minute, so the rate is enough for 100 campaigns, 20 of them just starting.
 */
const AUTHOR_RATE = 2
const AUTHOR_BURST = 20

/**
 * This package's pubsub topics and validation rules, to be passed when the mesh is created. A manifest not signed by
 * its author is rejected. An expired or future one is ignored without penalty, because clocks differ. One that needs
 * unknown features is still forwarded.
 */
export function campaignTopicRules(clock: Clock): ReadonlyMap<TopicName, TopicRules> {
  return new Map([CAMPAIGN_TOPIC, CAMPAIGN_TOPIC_V2].map((topic) => [topic, rulesOf(topic, clock)]))
}

function rulesOf(topic: TopicName, clock: Clock): TopicRules {
  return {
    maxBytes: MAX_MANIFEST_BYTES + ENVELOPE,
    expectedRatePerSecond: 5,
    authorRatePerSecond: AUTHOR_RATE,
    authorBurst: AUTHOR_BURST,
    answered: true,
    validate: (message) => {
      const manifest = verifyAnnouncement(message.body)
      if (manifest.requester !== message.from || topicForManifest(manifest) !== topic) return 'reject'
      const now = clock.now()
      return isPastDeadline(manifest, now) || isFromFuture(manifest, now) ? 'ignore' : 'accept'
    },
  }
}

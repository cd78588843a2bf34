import type { Clock, TopicName, TopicRules } from '@askee/core'
import { isFromFuture, isPastDeadline, MAX_MANIFEST_BYTES, verifyCampaignAnnouncement } from './manifest.ts'

/** The pubsub topic for signed manifests of versions 1 and 2. */
export const CAMPAIGN_TOPIC: TopicName = '/askee/topic/campaigns/1'
/** The topic for manifests of version 3 and above. A node penalizes a peer that sends a manifest on the wrong topic. */
export const CAMPAIGN_TOPIC_V2: TopicName = '/askee/topic/campaigns/2'

/** The topic on which a manifest of this version is announced. */
export function topicForManifest({ v }: { readonly v: number }): TopicName {
  return v < 3 ? CAMPAIGN_TOPIC : CAMPAIGN_TOPIC_V2
}

const ENVELOPE = 256
/**
 * Maximum announcements per second from one requester, which limits the work of verifying them. A campaign is announced every
 * second at first and later once a minute. An optimizer may start several campaigns a second.
 */
const AUTHOR_RATE = 5
const AUTHOR_BURST = 20

/**
 * Returns this package's pubsub topics and their validation rules, to be passed when the mesh is created.
 * - A manifest that its author did not sign is rejected.
 * - A manifest that has expired or is dated in the future is ignored without penalty, because clocks differ.
 * - A manifest that needs unknown features is still forwarded.
 */
export function createCampaignTopicRules(clock: Clock): ReadonlyMap<TopicName, TopicRules> {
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
      const manifest = verifyCampaignAnnouncement(message.body)
      if (manifest.requester !== message.from || topicForManifest(manifest) !== topic) return 'reject'
      const now = clock.now()
      return isPastDeadline(manifest, now) || isFromFuture(manifest, now) ? 'ignore' : 'accept'
    },
  }
}

import { decode, type TopicName, type TopicRules } from '@askee/core'
import { z } from 'zod'

/** Gossip topic on which nodes announce their own addresses. */
export const ADDRESSES_TOPIC: TopicName = '/askee/topic/addresses/1'

/** Maximum addresses per announcement: enough for the node and two relays, each over IPv4 and IPv6, plus two more. */
export const MAX_ANNOUNCED_ADDRESSES = 8
/** Maximum length of an announced address. A relayed address has about 150 characters. */
const MAX_ADDRESS_LENGTH = 256
export const MAX_ADDRESS_ANNOUNCEMENT_BYTES = 2560

export const addressAnnouncementSchema = z.strictObject({
  v: z.literal(1),
  addresses: z.array(z.string().startsWith('/').max(MAX_ADDRESS_LENGTH)).min(1).max(MAX_ANNOUNCED_ADDRESSES),
})

export const addressTopicRules: TopicRules = {
  maxBytes: MAX_ADDRESS_ANNOUNCEMENT_BYTES,
  expectedRatePerSecond: 1,
  authorRatePerSecond: 0.2,
  authorBurst: 10,
  validate: ({ body }) => {
    decode(body, addressAnnouncementSchema, MAX_ADDRESS_ANNOUNCEMENT_BYTES)
    return 'accept'
  },
}

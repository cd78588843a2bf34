import {
  AskeeError,
  type Clock,
  decode,
  encode,
  type NodeId,
  type TopicName,
  type TopicRules,
} from '@askee/core'
import { z } from 'zod'
import { verifyIdentityRevocation } from '../owner-root/documents.ts'
import {
  MAX_KEY_BUNDLE_BYTES,
  MAX_REVOCATION_BYTES,
  verifyKeyBundle,
  verifyKeyRevocation,
} from './documents.ts'

/** The gossip topic for new keys and revocations. */
export const KEYS_TOPIC: TopicName = '/askee/topic/keys/1'

const ENVELOPE = 512
const MAX_ANNOUNCEMENT_BYTES = Math.max(MAX_KEY_BUNDLE_BYTES, MAX_REVOCATION_BYTES) + ENVELOPE
/**
 * How many gossip messages per second one node may publish on the keys topic. The burst limit, `AUTHOR_BURST`, leaves room for
 * two emergency revocations of all keys, which take eight messages each.
 */
const AUTHOR_RATE = 0.05
const AUTHOR_BURST = 20
/** Expected messages per second on the topic, for 100,000 nodes that each gossip two keys a day. */
const EXPECTED_RATE = 3
const CLOCK_SKEW = 5 * 60_000

const announcementSchema = z.strictObject({
  kind: z.enum(['bundle', 'revocation', 'void']),
  document: z.instanceof(Uint8Array),
})
export type KeyAnnouncement = z.output<typeof announcementSchema>

export function encodeAnnouncement(kind: KeyAnnouncement['kind'], document: Uint8Array): Uint8Array {
  return encode({ kind, document })
}

/** @throws AskeeError `codec/*` */
export function decodeAnnouncement(bytes: Uint8Array): KeyAnnouncement {
  return decode(bytes, announcementSchema, MAX_ANNOUNCEMENT_BYTES)
}

/**
 * Returns the gossip topic for keys and its validation rules, to be declared when the mesh is created. A node may announce only
 * its own keys, but anyone may relay a revocation that an owner root signed. The sender is penalized for an invalid signature.
 * Expired and future-dated documents are merely ignored.
 */
export function createKeyTopicRules(clock: Clock): ReadonlyMap<TopicName, TopicRules> {
  const isCurrent = ({ kind, document }: KeyAnnouncement, from: NodeId): boolean => {
    if (kind === 'bundle') return verifyKeyBundle(document, from).bundle.expires > clock.now()
    // An identity revocation carries both signatures, so anyone may relay it; the node itself may be lost.
    if (kind === 'void') return verifyIdentityRevocation(document).at <= clock.now() + CLOCK_SKEW
    return verifyKeyRevocation(document, from).revocation.revokedAt <= clock.now() + CLOCK_SKEW
  }
  const rules: TopicRules = {
    maxBytes: MAX_ANNOUNCEMENT_BYTES,
    expectedRatePerSecond: EXPECTED_RATE,
    authorRatePerSecond: AUTHOR_RATE,
    authorBurst: AUTHOR_BURST,
    validate: ({ from, body }) => {
      try {
        return isCurrent(decodeAnnouncement(body), from) ? 'accept' : 'ignore'
      } catch (error) {
        if (error instanceof AskeeError) return 'reject'
        throw error
      }
    },
  }
  return new Map([[KEYS_TOPIC, rules]])
}

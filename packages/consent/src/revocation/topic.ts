import type { Clock, ProtocolLimits, ProtocolName, TopicName, TopicRules } from '@askee/core'
import { MAX_CLOCK_SKEW_MS } from '../signed-fields.ts'
import { MAX_CERTIFICATE_BYTES, verifyCertificate } from './certificate.ts'
import { MAX_DELEGATED_STATUS_LIST_BYTES } from './status-list.ts'

/** Gossip topic for revocation certificates. */
export const REVOCATION_TOPIC: TopicName = '/askee/topic/revocations/1'

/** Protocol that delivers a revocation certificate to one node, which acknowledges it. */
export const REVOCATION_PROTOCOL: ProtocolName = '/askee/consent/revocation/1'
/** Protocol that returns a node's status list, signed by its delegated status key. */
export const DELEGATED_STATUS_PROTOCOL: ProtocolName = '/askee/consent/status/2'
export const CONSENT_PROTOCOLS: readonly ProtocolName[] = [REVOCATION_PROTOCOL, DELEGATED_STATUS_PROTOCOL]

/** Rate limit for revocation messages. `BURST` lets an owner revoke many consents at once. Verifying one message takes 0.3 ms. */
const PER_SECOND = 2
const BURST = 100

export const REVOCATION_PROTOCOL_LIMITS: ProtocolLimits = {
  maxRequestBytes: MAX_CERTIFICATE_BYTES,
  maxResponseBytes: 64,
  ratePerSecond: PER_SECOND,
  burst: BURST,
  concurrency: 4,
}
export const DELEGATED_STATUS_PROTOCOL_LIMITS: ProtocolLimits = {
  maxRequestBytes: 0,
  maxResponseBytes: MAX_DELEGATED_STATUS_LIST_BYTES,
  ratePerSecond: 1,
  burst: 10,
  concurrency: 2,
}

/**
 * Returns the gossip topic for revocations and its rules. Pass them to the mesh when creating it.
 * The rules reject an invalid certificate and penalize its sender. They ignore a certificate that has expired or is dated in
 * the future. They forward a duplicate, because nodes behind a network partition may have missed the original.
 */
export function createConsentTopicRules(clock: Clock): ReadonlyMap<TopicName, TopicRules> {
  const rules: TopicRules = {
    maxBytes: MAX_CERTIFICATE_BYTES,
    expectedRatePerSecond: 1,
    authorRatePerSecond: PER_SECOND,
    authorBurst: BURST,
    validate: ({ body }) => {
      const { until, issuedAt } = verifyCertificate(decodeLatin1(body))
      const now = clock.now()
      return now >= until || issuedAt > now + MAX_CLOCK_SKEW_MS ? 'ignore' : 'accept'
    },
  }
  return new Map([[REVOCATION_TOPIC, rules]])
}

/** Decodes a message body. A JWS is ASCII, so Latin-1 is enough. */
export function decodeLatin1(body: Uint8Array): string {
  return Buffer.from(body.buffer, body.byteOffset, body.byteLength).toString('latin1')
}

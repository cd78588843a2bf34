import { type CampaignId, type Digest, digestToBytes, domainHash, type LeaseId, utf8 } from '@askee/core'
import type { Identity } from '@askee/keys'

/** Returns the 32-byte nonce of a commitment. */
export type NonceSource = (campaign: CampaignId, lease: LeaseId, input: Digest) => Uint8Array

/**
 * Derives commitment nonces that are secret but deterministic, so that a lease assigned twice gets the same commitment, even
 * across a restart. With random nonces, a requester could fake a broken commitment by pairing the first run's commitment with
 * the second run's receipt.
 */
export function createNonceSource(identity: Identity): NonceSource {
  // The signature is deterministic (RFC 8032) and is never disclosed.
  const secret = identity.sign(utf8('askee/commitment-nonces/1\0'))
  return (campaign, lease, input) =>
    digestToBytes(domainHash('askee/commitment-nonce/1', secret, utf8([campaign, lease, input].join('/'))))
}

import { type CampaignId, type Digest, digestBytes, domainHash, type LeaseId, utf8 } from '@askee/core'
import type { Identity } from '@askee/keys'

/** Returns the 32-byte nonce of a commitment. */
export type NonceSource = (campaign: CampaignId, lease: LeaseId, input: Digest) => Uint8Array

/**
 * Derives nonces that are secret but deterministic. A requester that assigns a lease twice, even across a restart, gets
 * the same commitment. With random nonces it could pair one commitment with the other receipt to frame this node.
 */
export function createNonceSource(identity: Identity): NonceSource {
  // The signature is deterministic (RFC 8032) and is never disclosed.
  const secret = identity.sign(utf8('askee/commitment-nonces/1\0'))
  return (campaign, lease, input) =>
    digestBytes(domainHash('askee/commitment-nonce/1', secret, utf8([campaign, lease, input].join('/'))))
}

import { bytesEqual, digestOf, digestToBytes, type ProtocolName } from '@askee/core'
import { SHORT_LINK_DIGEST_BYTES } from './link.ts'

/** Protocol that returns an invitation's manifest, given a prefix of the manifest's digest. */
export const INVITATION_PROTOCOL: ProtocolName = '/askee/discovery/invitation/1'
/** Protocol that takes the same prefix, and returns one byte: 1 if the invitation was withdrawn, otherwise 0. */
export const WITHDRAWN_PROTOCOL: ProtocolName = '/askee/discovery/withdrawn/1'
/** Protocol that takes the same prefix, and returns the requester's STUN server, for which a short link has no room. */
export const STUN_PROTOCOL: ProtocolName = '/askee/discovery/stun/1'
export const MAX_MANIFEST_BYTES = 6144

export const sha256 = (bytes: Uint8Array): Uint8Array => digestToBytes(digestOf(bytes))
export const hasDigest = (bytes: Uint8Array, prefix: Uint8Array): boolean =>
  bytesEqual(sha256(bytes).subarray(0, SHORT_LINK_DIGEST_BYTES), prefix)

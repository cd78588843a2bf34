/** Key lifecycle: rotation, distribution to peers, and revocation. */
export type { KeyRecord, RevocationReason } from './chain.ts'
export { revokeKeysAfterRestore } from './chain-store.ts'
export {
  computeKeyId,
  type KeyBundle,
  type KeyRevocation,
  signKeyBundle,
  signKeyRevocation,
  verifyKeyBundle,
  verifyKeyRevocation,
} from './documents.ts'
export * from './exchange.ts'
export * from './key-ring.ts'
export { createPeerClocks, type PeerClocks } from './peer-clocks.ts'
export { createPeerKeyCache, type PeerKeyCache, type PeerKeyErrorCode } from './peer-keys.ts'
export * from './revocation-records.ts'
export { KEY_TRANSITIONS, type KeyState } from './states.ts'
export { createKeyTopicRules, KEYS_TOPIC } from './topic.ts'
export {
  type EncryptionKeyUse,
  KEY_USES,
  type KeyUse,
  ROTATING_KEY_USES,
  ROTATION_POLICIES,
  type RotatingKeyUse,
  type RotationPolicy,
  type SigningKeyUse,
} from './uses.ts'

/** The owner root: a key that is never stored, only split into shares. It certifies the owner's nodes and revokes lost ones. */
export {
  certifyNode,
  type IdentityRevocation,
  type IdentityRevocationReason,
  signAdoption,
  signIdentityRevocation,
  verifyAdoption,
  verifyIdentityRevocation,
  verifyNodeOwnership,
} from './documents.ts'
export { decodePaperKey, encodePaperKey } from './paper-key.ts'
export {
  createRevocationPublisher,
  PUBLISHED_REVOCATIONS_ENTRY_NAME,
  type RevocationPublisher,
  type RevocationPublisherComponents,
} from './revocation-publisher.ts'
export type { RevokedIdentities, RevokedIdentityCategory } from './revoked-identity-set.ts'
export {
  createRevokedIdentityStore,
  REVOKED_IDENTITY_ENTRY_NAMES,
  type RevokedIdentityStoreComponents,
} from './revoked-identity-store.ts'
export {
  createOwnerRoot,
  type OwnerRootWithShares,
  type RecoveredKey,
  recoverKeyFromShares,
  type SecretSharingOptions,
  type ShareErrorCode,
  type ShareKind,
  splitSeedIntoShares,
} from './shares.ts'

/** The owner root: a key that is never stored, only split into shares. It certifies the owner's nodes and revokes lost ones. */

export { fromBase32, toBase32 } from './base32.ts'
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
export { type Base32Word, listBase32Runs, readBase32Run, splitBase32Words } from './find-base32.ts'
export { decodePaperKey, encodePaperKey } from './paper-key.ts'
export * from './revocation-publisher.ts'
export type { RevokedIdentities, RevokedIdentityCategory } from './revoked-identity-set.ts'
export * from './revoked-identity-store.ts'
export * from './shares.ts'

/**
 * A certificate authority for organizations: a root, optionally in a token, an intermediate, and node certificates
 * with capabilities that last 24 to 72 hours. It is a separate entry point because most nodes never load it.
 */
export {
  type Authority,
  type AuthorityComponents,
  type AuthorityState,
  createAuthority,
  requestCertificate,
} from './authority.ts'
export {
  CAPABILITIES,
  type Capability,
  LIST_LIFETIME,
  MAX_NODE_HOURS,
  MAX_REVOKED,
  MIN_NODE_HOURS,
  NODE_REVOCATION_RETENTION,
} from './constants.ts'
export * from './deprecated.ts'
export { type Certificate, type IssueComponents, isSerialOf, issueIntermediate, issueRoot } from './issue.ts'
export { fromPem, identityToPem, listToPem, toPem } from './pem.ts'
export {
  type CertificateRevocationReason,
  type RevocationList,
  type RevokedCertificate,
  readRevocationList,
} from './revocation-list.ts'
export { type CertificateSigner, openPkcs11Signer, openSoftwareSigner, type WantedKey } from './signer.ts'
export {
  type CertificateErrorCode,
  type TrustAnchors,
  type VerifiedCertificate,
  verifyNodeCertificate,
} from './verify.ts'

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
  MAX_NODE_CERTIFICATE_HOURS,
  MAX_REVOKED_CERTIFICATES,
  MIN_NODE_CERTIFICATE_HOURS,
  NODE_REVOCATION_RETENTION,
  REVOCATION_LIST_LIFETIME,
} from './constants.ts'
export * from './deprecated.ts'
export {
  type Certificate,
  type IssueComponents,
  isSerialFromIssuer,
  issueIntermediate,
  issueRoot,
} from './issue.ts'
export { fromPem, identityToPem, revocationListToPem, toPem } from './pem.ts'
export {
  type CertificateRevocationReason,
  type RevocationList,
  type RevokedCertificate,
  readRevocationList,
} from './revocation-list.ts'
export { type CertificateSigner, type KeyOpenMode, openPkcs11Signer, openSoftwareSigner } from './signer.ts'
export {
  type CertificateErrorCode,
  type TrustAnchors,
  type VerifiedCertificate,
  verifyNodeCertificate,
} from './verify.ts'

/**
 * A certificate authority for organizations. The root key, which may be kept in a PKCS#11 token, signs an intermediate
 * certificate. The intermediate signs node certificates, which list a node's capabilities and last 24 to 72 hours. This is a
 * separate entry point because most nodes never load it.
 */

export * from './authority.ts'
export {
  CERTIFICATE_CAPABILITIES,
  type CertificateCapability,
  MAX_NODE_CERTIFICATE_HOURS,
  MAX_REVOKED_CERTIFICATES,
  MIN_NODE_CERTIFICATE_HOURS,
  NODE_REVOCATION_RETENTION,
  REVOCATION_LIST_LIFETIME,
} from './constants.ts'
export {
  type Certificate,
  type CertificateIssuerComponents,
  isSerialFromIssuer,
  issueIntermediateCertificate,
  issueRootCertificate,
} from './issue.ts'
export { fromPem, identityToPem, revocationListToPem, toPem } from './pem.ts'
export {
  type CertificateRevocationReason,
  type RevocationList,
  type RevokedCertificate,
  readRevocationList,
} from './revocation-list.ts'
export { type CertificateSigner, type KeyOpenMode, openPkcs11Signer, openSoftwareSigner } from './signer.ts'
export * from './verify.ts'

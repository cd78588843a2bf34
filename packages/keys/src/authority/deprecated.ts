// biome-ignore-all assist/source/organizeImports: each alias keeps its comment
/** @deprecated Use {@link REVOCATION_LIST_LIFETIME}. */
export { REVOCATION_LIST_LIFETIME as LIST_LIFE } from './constants.ts'
/** @deprecated Use {@link NODE_REVOCATION_RETENTION}. */
export { NODE_REVOCATION_RETENTION as NODE_REVOCATION_LIFE } from './constants.ts'
/** @deprecated Use {@link TrustAnchors}. */
export type { TrustAnchors as Trust } from './verify.ts'
/** @deprecated Use {@link isSerialFromIssuer}. */
export { isSerialFromIssuer as isSerialOf } from './issue.ts'
/** @deprecated Use {@link MIN_NODE_CERTIFICATE_HOURS}. */
export { MIN_NODE_CERTIFICATE_HOURS as MIN_NODE_HOURS } from './constants.ts'
/** @deprecated Use {@link MAX_NODE_CERTIFICATE_HOURS}. */
export { MAX_NODE_CERTIFICATE_HOURS as MAX_NODE_HOURS } from './constants.ts'
/** @deprecated Use {@link MAX_REVOKED_CERTIFICATES}. */
export { MAX_REVOKED_CERTIFICATES as MAX_REVOKED } from './constants.ts'
/** @deprecated Use {@link revocationListToPem}. */
export { revocationListToPem as listToPem } from './pem.ts'
/** @deprecated Use {@link KeyOpenMode}. */
export type { KeyOpenMode as WantedKey } from '../device-key/pkcs11/protocol.ts'
/** @deprecated Use {@link CertificateIssuerComponents}. */
export type { CertificateIssuerComponents as IssueComponents } from './issue.ts'
/** @deprecated Use {@link CERTIFICATE_CAPABILITIES}. */
export { CERTIFICATE_CAPABILITIES as CAPABILITIES } from './constants.ts'
/** @deprecated Use {@link createCertificateRequest}. */
export { createCertificateRequest as requestCertificate } from './authority.ts'
/** @deprecated Use {@link CertificateAuthority}. */
export type { CertificateAuthority as Authority } from './authority.ts'
/** @deprecated Use {@link CertificateAuthorityState}. */
export type { CertificateAuthorityState as AuthorityState } from './authority.ts'
/** @deprecated Use {@link CertificateAuthorityComponents}. */
export type { CertificateAuthorityComponents as AuthorityComponents } from './authority.ts'
/** @deprecated Use {@link createCertificateAuthority}. */
export { createCertificateAuthority as createAuthority } from './authority.ts'
/** @deprecated Use {@link CertificateCapability}. */
export type { CertificateCapability as Capability } from './constants.ts'
/** @deprecated Use {@link issueRootCertificate}. */
export { issueRootCertificate as issueRoot } from './issue.ts'
/** @deprecated Use {@link issueIntermediateCertificate}. */
export { issueIntermediateCertificate as issueIntermediate } from './issue.ts'

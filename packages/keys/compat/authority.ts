export {
  /** @deprecated */ type CertificateAuthority as Authority,
  /** @deprecated */ type CertificateAuthorityComponents as AuthorityComponents,
  /** @deprecated */ type CertificateAuthorityState as AuthorityState,
  /** @deprecated */ createCertificateAuthority as createAuthority,
  /** @deprecated */ createCertificateRequest as requestCertificate,
} from '../src/authority/authority.ts'
export {
  /** @deprecated */ CERTIFICATE_CAPABILITIES as CAPABILITIES,
  /** @deprecated */ type CertificateCapability as Capability,
  /** @deprecated */ MAX_NODE_CERTIFICATE_HOURS as MAX_NODE_HOURS,
  /** @deprecated */ MAX_REVOKED_CERTIFICATES as MAX_REVOKED,
  /** @deprecated */ MIN_NODE_CERTIFICATE_HOURS as MIN_NODE_HOURS,
  /** @deprecated */ NODE_REVOCATION_RETENTION as NODE_REVOCATION_LIFE,
  /** @deprecated */ REVOCATION_LIST_LIFETIME as LIST_LIFE,
} from '../src/authority/constants.ts'
export {
  /** @deprecated */ type CertificateIssuerComponents as IssueComponents,
  /** @deprecated */ isSerialFromIssuer as isSerialOf,
  /** @deprecated */ issueIntermediateCertificate as issueIntermediate,
  /** @deprecated */ issueRootCertificate as issueRoot,
} from '../src/authority/issue.ts'
export { /** @deprecated */ revocationListToPem as listToPem } from '../src/authority/pem.ts'
export type { /** @deprecated */ TrustAnchors as Trust } from '../src/authority/verify.ts'
export type { /** @deprecated */ KeyOpenMode as WantedKey } from '../src/device-key/pkcs11/protocol.ts'

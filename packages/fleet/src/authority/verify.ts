import { X509Certificate } from 'node:crypto'
import { systemClock } from '@askee/core'
import {
  type Certificate,
  type CertificateCapability,
  fromPem,
  type VerifiedCertificate,
  verifyNodeCertificate,
} from '@askee/keys/authority'
import {
  type AuthorityCertificates,
  type IntermediateCertificate,
  newestIntermediate,
  readAuthorityCertificates,
  readPemFile,
  revocationListPath,
} from './files.ts'

/**
 * Verifies a node certificate against an authority's published certificates and revocation lists.
 * @param pem the node's certificate
 * @param capability a capability that the certificate must grant
 * @throws AskeeError with a CertificateErrorCode, `agent/no-authority`
 */
export async function verifyIssuedCertificate(
  directory: string,
  pem: string,
  capability?: CertificateCapability,
): Promise<VerifiedCertificate> {
  const certificates = await readAuthorityCertificates(directory)
  const node = fromPem(pem, 'CERTIFICATE')
  const { name, certificate: intermediate } = issuerOf(node, certificates)
  const listOf = (which: 'root' | typeof name) =>
    readPemFile(directory, revocationListPath(directory, which), 'X509 CRL')
  const lists = { root: await listOf('root'), intermediate: await listOf(name) }
  const trust = { root: certificates.root, lists, now: systemClock.now() }
  return verifyNodeCertificate({ node, intermediate }, trust, capability)
}

/** The intermediate that a node certificate names as its issuer. If there is none, the newest, so that verification fails. */
function issuerOf(node: Certificate, certificates: AuthorityCertificates): IntermediateCertificate {
  let issuer: string | undefined
  try {
    issuer = new X509Certificate(node).issuer
  } catch {
    // The verifier reports the malformed certificate.
  }
  const named = certificates.intermediates.find(
    ({ certificate }) => new X509Certificate(certificate).subject === issuer,
  )
  return named ?? newestIntermediate(certificates)
}

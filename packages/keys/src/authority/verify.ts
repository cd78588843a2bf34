import { X509Certificate as NodeCertificate } from 'node:crypto'
import { AskeeError, type NodeId, type Timestamp } from '@askee/core'
import { orFail } from '../errors.ts'
import { nodeIdFromPublicKey } from '../node-id.ts'
import {
  CAPABILITY_URI_PREFIX,
  CERTIFICATE_CAPABILITIES,
  type CertificateCapability,
  MAX_NODE_CERTIFICATE_LIFETIME,
  NODE_URI_PREFIX,
} from './constants.ts'
import type { Certificate } from './issue.ts'
import { type RevocationList, readRevocationList } from './revocation-list.ts'
import { usesSupportedAlgorithm, webCrypto, x509 } from './x509.ts'

export type CertificateErrorCode =
  | 'certificate/too-large'
  | 'certificate/malformed'
  | 'certificate/issuer'
  | 'certificate/signature'
  | 'certificate/not-an-authority'
  | 'certificate/is-an-authority'
  | 'certificate/not-yet-valid'
  | 'certificate/expired'
  | 'certificate/lifetime'
  | 'certificate/usage'
  | 'certificate/subject'
  | 'certificate/extension'
  | 'certificate/list-signature'
  | 'certificate/list-stale'
  | 'certificate/list-rollback'
  | 'certificate/revoked'
  | 'certificate/intermediate-revoked'
  | 'certificate/capability'

/** The trusted root certificate and the revocation lists against which a node certificate is verified. */
export interface TrustAnchors {
  /** The root certificate, obtained independently of the chain. */
  readonly root: Certificate
  /** The newest revocation lists. The root's revokes intermediate certificates, and the intermediate's revokes nodes. */
  readonly lists: { readonly root: Uint8Array; readonly intermediate: Uint8Array }
  /** The highest CRL numbers seen so far. Revocation lists with lower numbers are rejected. */
  readonly seen?: { readonly root: number; readonly intermediate: number }
  readonly now: Timestamp
}

export interface VerifiedCertificate {
  readonly node: NodeId
  readonly capabilities: readonly CertificateCapability[]
  readonly serial: string
  readonly notAfter: Timestamp
  /** The CRL numbers of the lists that were used. Remember the highest, and pass them as `TrustAnchors.seen` next time. */
  readonly lists: { readonly root: number; readonly intermediate: number }
}

const MAX_CERTIFICATE_BYTES = 4096
const SPKI_BYTES = 44
/** Basic constraints, key usage, extended key usage, subject alternative name, and the two key identifiers. */
const KNOWN_EXTENSIONS = new Set([19, 15, 37, 17, 14, 35].map((arc) => `2.5.29.${arc}`))

function refuse(code: CertificateErrorCode, text: string): never {
  throw new AskeeError(code, text)
}

/**
 * Verifies a node certificate up to the root: signatures, validity, constraints, both revocation lists, and that the
 * key matches the node ID. It rejects the certificate if a revocation list is out of date.
 * @param required a capability that the node must have
 * @throws AskeeError with a CertificateErrorCode
 */
export async function verifyNodeCertificate(
  chain: { readonly node: Certificate; readonly intermediate: Certificate },
  trust: TrustAnchors,
  required?: CertificateCapability,
): Promise<VerifiedCertificate> {
  const root = parse(trust.root, "the root's certificate")
  const intermediate = parse(chain.intermediate, "the intermediate's certificate")
  const leaf = parse(chain.node, "the computer's certificate")
  const { now, seen } = trust
  checkTime(root, now)
  checkAuthority(root, 1)
  await checkIssued(intermediate, root)
  checkAuthority(intermediate, 0)
  checkTime(intermediate, now)
  const rootList = listOf(trust.lists.root, trust.root, now, seen?.root ?? 0)
  checkRevoked(intermediate, rootList, 'certificate/intermediate-revoked')
  await checkIssued(leaf, intermediate)
  checkLeaf(leaf)
  checkTime(leaf, now)
  const list = listOf(trust.lists.intermediate, chain.intermediate, now, seen?.intermediate ?? 0)
  checkRevoked(leaf, list, 'certificate/revoked')
  const { node, capabilities } = subjectOf(leaf)
  if (required !== undefined && !capabilities.includes(required)) {
    refuse('certificate/capability', `the certificate of ${node} does not allow "${required}"`)
  }
  return {
    node,
    capabilities,
    serial: leaf.serialNumber,
    notAfter: leaf.notAfter.getTime(),
    lists: { root: rootList.number, intermediate: list.number },
  }
}

function parse(bytes: Certificate, what: string): x509.X509Certificate {
  if (bytes.byteLength > MAX_CERTIFICATE_BYTES) {
    refuse('certificate/too-large', `${what} has ${bytes.byteLength} bytes, at most ${MAX_CERTIFICATE_BYTES}`)
  }
  const { certificate, isExact } = orFail('certificate/malformed', `${what} cannot be read`, () => {
    // The library tolerates variations in bytes that no signature covers. Require the encoding that OpenSSL reproduces.
    const isExact = new NodeCertificate(bytes).raw.equals(bytes)
    const certificate = new x509.X509Certificate(Uint8Array.from(bytes))
    // Force lazy parsing now, so that no getter throws a foreign error later.
    void certificate.extensions
    void certificate.publicKey.rawData
    return { certificate, isExact }
  })
  if (!isExact) refuse('certificate/malformed', `${what} is not in canonical form`)
  const unknown = certificate.extensions.find(({ type, critical }) => critical && !KNOWN_EXTENSIONS.has(type))
  if (unknown !== undefined) {
    refuse('certificate/extension', `${what} has the unknown critical extension ${unknown.type}`)
  }
  return certificate
}

async function checkIssued(certificate: x509.X509Certificate, issuer: x509.X509Certificate): Promise<void> {
  if (certificate.issuer !== issuer.subject) {
    refuse(
      'certificate/issuer',
      `expected a certificate of ${issuer.subject}, received one of ${certificate.issuer}`,
    )
  }
  const valid =
    usesSupportedAlgorithm(certificate) &&
    (await certificate
      .verify({ publicKey: issuer.publicKey, signatureOnly: true }, webCrypto)
      .catch(() => false))
  if (!valid) refuse('certificate/signature', `${issuer.subject} did not sign this certificate`)
}

function checkAuthority(certificate: x509.X509Certificate, pathLength: number): void {
  const constraints = certificate.getExtension(x509.BasicConstraintsExtension)
  const usages = certificate.getExtension(x509.KeyUsagesExtension)?.usages ?? 0
  const needed = x509.KeyUsageFlags.keyCertSign | x509.KeyUsageFlags.cRLSign
  if (constraints?.ca && constraints.pathLength === pathLength && (usages & needed) === needed) return
  refuse('certificate/not-an-authority', `${certificate.subject} may not sign certificates here`)
}

function checkTime({ subject, notBefore, notAfter }: x509.X509Certificate, now: Timestamp): void {
  const what = `the certificate of ${subject}`
  if (now < notBefore.getTime()) {
    refuse('certificate/not-yet-valid', `${what} is valid from ${notBefore.toISOString()}`)
  }
  if (now > notAfter.getTime()) {
    refuse('certificate/expired', `${what} expired ${notAfter.toISOString()}; ask for a new one`)
  }
}

function checkLeaf(leaf: x509.X509Certificate): void {
  if (leaf.getExtension(x509.BasicConstraintsExtension)?.ca !== false) {
    refuse('certificate/is-an-authority', 'the certificate of a computer may not sign others')
  }
  const usages = leaf.getExtension(x509.KeyUsagesExtension)?.usages
  if (usages !== x509.KeyUsageFlags.digitalSignature) {
    refuse('certificate/usage', 'the certificate of a computer is for signatures only')
  }
  const life = leaf.notAfter.getTime() - leaf.notBefore.getTime()
  if (life > MAX_NODE_CERTIFICATE_LIFETIME || life <= 0) {
    refuse(
      'certificate/lifetime',
      `expected a lifetime of at most ${MAX_NODE_CERTIFICATE_LIFETIME} ms, received ${life}`,
    )
  }
}

function subjectOf(leaf: x509.X509Certificate): { node: NodeId; capabilities: CertificateCapability[] } {
  const names = leaf.getExtension(x509.SubjectAlternativeNameExtension)?.names.items ?? []
  const uris = names.filter(({ type }) => type === 'url').map(({ value }) => value)
  const valuesOf = (prefix: string): string[] =>
    uris.filter((uri) => uri.startsWith(prefix)).map((uri) => uri.slice(prefix.length))
  const nodes = valuesOf(NODE_URI_PREFIX)
  const spki = new Uint8Array(leaf.publicKey.rawData)
  const isEd25519 = leaf.publicKey.algorithm.name === 'Ed25519' && spki.byteLength === SPKI_BYTES
  const node = isEd25519 ? nodeIdFromPublicKey(spki.subarray(SPKI_BYTES - 32)) : undefined
  if (node === undefined || nodes.length !== 1 || nodes[0] !== node) {
    refuse('certificate/subject', 'the key in the certificate does not belong to the computer that it names')
  }
  const named = valuesOf(CAPABILITY_URI_PREFIX)
  return { node, capabilities: CERTIFICATE_CAPABILITIES.filter((one) => named.includes(one)) }
}

/** Parses a revocation list, and rejects it if it is not current or its CRL number is below `seen`. */
function listOf(bytes: Uint8Array, issuer: Certificate, now: Timestamp, seen: number): RevocationList {
  const list = readRevocationList(bytes, issuer)
  const { number, from, until } = list
  if (from > now + 5 * 60_000 || until <= now) {
    refuse(
      'certificate/list-stale',
      `a list of revoked certificates (number ${number}) is not current; fetch the new one`,
    )
  }
  if (number < seen) {
    refuse('certificate/list-rollback', `list ${number} is older than list ${seen}, which was already seen`)
  }
  return list
}

function checkRevoked(
  certificate: x509.X509Certificate,
  { revoked }: RevocationList,
  code: CertificateErrorCode,
): void {
  const serial = certificate.serialNumber.replace(/^(?:00)+(?=..)/, '')
  const entry = revoked.find((one) => one.serial === serial)
  if (entry === undefined) return
  const when = new Date(entry.at).toISOString()
  refuse(code, `the certificate of ${certificate.subject} was revoked ${when}`)
}

import {
  bytesEqual,
  type Clock,
  concat,
  fromHex,
  type Milliseconds,
  type NodeId,
  type Random,
  sha256,
  toHex,
} from '@askee/core'
import { DAY } from '@askee/core/units'
import { publicKeyFromNodeId } from '../node-id.ts'
import { ED25519_SPKI } from '../verify.ts'
import {
  CAPABILITY_URI_PREFIX,
  CERTIFICATE_BACKDATE_MS,
  type CertificateCapability,
  NODE_URI_PREFIX,
} from './constants.ts'
import type { CertificateSigner } from './signer.ts'
import {
  encodeP256Spki,
  PLACEHOLDER_SIGNING_KEY,
  SIGNING_ALGORITHM,
  webCryptoForSigner,
  x509,
} from './x509.ts'

export type Certificate = Uint8Array

export interface CertificateIssuerComponents {
  readonly clock: Clock
  readonly random: Random
}

/** Length of a serial number's random part, which hides how many certificates were issued. RFC 5280 allows 20 bytes in all. */
const SERIAL_RANDOM_BYTES = 10
/** Length of the checksum at the end of a serial number. The checksum identifies the issuer and detects typos. */
const SERIAL_CHECK_BYTES = 6

interface CertificateTemplate {
  readonly subject: string
  readonly issuer: string
  /** The subject's public key as DER-encoded SubjectPublicKeyInfo. */
  readonly spki: Uint8Array
  readonly life: Milliseconds
  readonly extensions: x509.Extension[]
}

/**
 * Issues a self-signed root certificate. The root signs only intermediate certificates and the list that revokes them.
 * @param name the organization's name, at most 40 characters
 */
export function issueRootCertificate(
  components: CertificateIssuerComponents,
  signer: CertificateSigner,
  init: { readonly name: string; readonly days?: number },
): Promise<Certificate> {
  const spki = encodeP256Spki(signer.publicKey)
  const subject = nameOf('root', init.name)
  const life = (init.days ?? 3650) * DAY
  return make(components, signer, {
    subject,
    issuer: subject,
    spki,
    life,
    extensions: authorityExtensions(1),
  })
}

/**
 * Issues an intermediate certificate. The intermediate signs node certificates, so that the root key can stay locked away.
 * @param init.name the organization's name; by default the name in the root certificate
 * @param init.ordinal the intermediate's number under this root; default: 1. It must be unique, because it gives each
 *   intermediate and its revocation lists a distinct name
 */
export function issueIntermediateCertificate(
  components: CertificateIssuerComponents,
  root: { readonly signer: CertificateSigner; readonly certificate: Certificate },
  intermediate: Pick<CertificateSigner, 'publicKey'>,
  init: { readonly name?: string; readonly days?: number; readonly ordinal?: number },
): Promise<Certificate> {
  const above = new x509.X509Certificate(Uint8Array.from(root.certificate))
  const name = init.name ?? above.subjectName.getField('O')[0] ?? ''
  const kind = (init.ordinal ?? 1) === 1 ? 'intermediate' : `intermediate ${init.ordinal}`
  return make(components, root.signer, {
    subject: nameOf(kind, name),
    issuer: above.subject,
    spki: encodeP256Spki(intermediate.publicKey),
    life: (init.days ?? 365) * DAY,
    extensions: authorityExtensions(0),
  })
}

/** Issues a node certificate for the Ed25519 key in the node's ID. */
export function issueNodeCertificate(
  components: CertificateIssuerComponents,
  issuer: { readonly signer: CertificateSigner; readonly certificate: Certificate },
  subject: {
    readonly node: NodeId
    readonly capabilities: readonly CertificateCapability[]
    readonly life: Milliseconds
  },
): Promise<Certificate> {
  const uris = [
    `${NODE_URI_PREFIX}${subject.node}`,
    ...subject.capabilities.map((one) => `${CAPABILITY_URI_PREFIX}${one}`),
  ]
  return make(components, issuer.signer, {
    subject: `CN=${subject.node}`,
    issuer: new x509.X509Certificate(Uint8Array.from(issuer.certificate)).subject,
    spki: Buffer.concat([ED25519_SPKI, publicKeyFromNodeId(subject.node)]),
    life: subject.life,
    extensions: [
      new x509.BasicConstraintsExtension(false, undefined, true),
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature, true),
      new x509.ExtendedKeyUsageExtension([
        x509.ExtendedKeyUsage.serverAuth,
        x509.ExtendedKeyUsage.clientAuth,
      ]),
      new x509.SubjectAlternativeNameExtension(uris.map((value) => ({ type: 'url' as const, value }))),
    ],
  })
}

function nameOf(kind: string, name: string): string {
  const clean = name.replace(/[^\p{L}\p{N} .-]/gu, '').slice(0, 40)
  return `CN=Askee ${kind}, O=${clean === '' ? 'unnamed' : clean}`
}

function authorityExtensions(pathLength: number): x509.Extension[] {
  const usage = x509.KeyUsageFlags.keyCertSign | x509.KeyUsageFlags.cRLSign
  return [
    new x509.BasicConstraintsExtension(true, pathLength, true),
    new x509.KeyUsagesExtension(usage, true),
  ]
}

async function make(
  { clock, random }: CertificateIssuerComponents,
  signer: CertificateSigner,
  plan: CertificateTemplate,
): Promise<Certificate> {
  const now = clock.now()
  const crypto = webCryptoForSigner(signer)
  const subjectKey = new x509.PublicKey(Uint8Array.from(plan.spki))
  const issuerSpki = encodeP256Spki(signer.publicKey)
  const issuerKey = new x509.PublicKey(Uint8Array.from(issuerSpki))
  const certificate = await x509.X509CertificateGenerator.create(
    {
      serialNumber: newSerial(random, issuerSpki),
      subject: plan.subject,
      issuer: plan.issuer,
      notBefore: new Date(now - CERTIFICATE_BACKDATE_MS),
      notAfter: new Date(now + plan.life),
      signingAlgorithm: SIGNING_ALGORITHM,
      publicKey: subjectKey,
      signingKey: PLACEHOLDER_SIGNING_KEY,
      extensions: [
        ...plan.extensions,
        await x509.SubjectKeyIdentifierExtension.create(subjectKey, false, crypto),
        await x509.AuthorityKeyIdentifierExtension.create(issuerKey, false, crypto),
      ],
    },
    crypto,
  )
  return new Uint8Array(certificate.rawData)
}

function newSerial(random: Random, issuerSpki: Uint8Array): string {
  const start = random.bytes(SERIAL_RANDOM_BYTES)
  start[0] = ((start[0] as number) & 0x7f) | 0x40
  return toHex(concat(start, serialCheck(start, issuerSpki)))
}

function serialCheck(start: Uint8Array, issuerSpki: Uint8Array): Uint8Array {
  return sha256('askee/certificate-serial/1\0', issuerSpki, start).subarray(0, SERIAL_CHECK_BYTES)
}

/** Whether a hexadecimal serial number has this issuer's checksum, which rules out typos and other issuers. */
export function isSerialFromIssuer(issuer: Pick<CertificateSigner, 'publicKey'>, serial: string): boolean {
  if (serial.length !== 2 * (SERIAL_RANDOM_BYTES + SERIAL_CHECK_BYTES) || !/^[0-9a-f]+$/.test(serial)) {
    return false
  }
  const bytes = fromHex(serial)
  const check = serialCheck(bytes.subarray(0, SERIAL_RANDOM_BYTES), encodeP256Spki(issuer.publicKey))
  return bytesEqual(bytes.subarray(SERIAL_RANDOM_BYTES), check)
}

import { verify as verifyWith, X509Certificate } from 'node:crypto'
import { AskeeError, bytesEqual, fromHex, type Timestamp, toHex } from '@askee/core'
import { orFail } from '../errors.ts'
import { MAX_REVOCATION_LIST_BYTES } from './constants.ts'
import {
  DER_TAGS,
  type DerElement,
  DerReader,
  decodeDerTime,
  decodeDerUnsigned,
  encodeDer,
  encodeDerTime,
  encodeDerUnsigned,
} from './der.ts'
import type { Certificate } from './issue.ts'
import type { CertificateSigner } from './signer.ts'
import { x509 } from './x509.ts'

/** Reason codes from RFC 5280, 5.3.1. */
const REASONS = { compromised: 1, superseded: 4, ended: 5, withdrawn: 9 } as const
export type CertificateRevocationReason = keyof typeof REASONS

export interface RevokedCertificate {
  /** The serial number in hexadecimal, as `verifyNodeCertificate` returns it. */
  readonly serial: string
  readonly at: number
  readonly reason: CertificateRevocationReason
}

export interface RevocationList {
  /** The CRL number, which increases with every list and stays below 2^48. */
  readonly number: number
  /** When the revocation list becomes valid. This time and `until` are rounded to whole seconds. */
  readonly from: Timestamp
  readonly until: Timestamp
  readonly revoked: readonly RevokedCertificate[]
}

const sequence = (...parts: Uint8Array[]): Buffer => encodeDer(DER_TAGS.sequence, ...parts)

const VERSION_2 = encodeDerUnsigned(Buffer.of(1))
const ECDSA_SHA256 = sequence(encodeDer(DER_TAGS.oid, fromHex('2a8648ce3d040302')))
const REASON_CODE = encodeDer(DER_TAGS.oid, fromHex('551d15'))
const CRL_NUMBER = encodeDer(DER_TAGS.oid, fromHex('551d14'))
const MAX_NUMBER_BYTES = 6

export async function makeRevocationList(
  list: RevocationList,
  issuer: Certificate,
  signer: CertificateSigner,
): Promise<Uint8Array> {
  const number = Buffer.alloc(MAX_NUMBER_BYTES)
  number.writeUIntBE(list.number, 0, MAX_NUMBER_BYTES)
  const entries = list.revoked.map(derEntry)
  const signed = sequence(
    VERSION_2,
    ECDSA_SHA256,
    nameOf(issuer),
    encodeDerTime(list.from),
    encodeDerTime(list.until),
    // RFC 5280, 5.1.2.6: the sequence is omitted if no certificate is revoked.
    ...(entries.length === 0 ? [] : [encodeDer(DER_TAGS.sequence, ...entries)]),
    encodeDer(DER_TAGS.extensions, extensions(CRL_NUMBER, encodeDerUnsigned(number))),
  )
  const signature = await signer.sign(signed)
  const half = signature.byteLength / 2
  const pair = [signature.subarray(0, half), signature.subarray(half)].map(encodeDerUnsigned)
  const bits = encodeDer(DER_TAGS.bitString, Buffer.of(0), sequence(...pair))
  return new Uint8Array(sequence(signed, ECDSA_SHA256, bits))
}

function derEntry({ serial, at, reason }: RevokedCertificate): Buffer {
  const why = extensions(REASON_CODE, encodeDer(DER_TAGS.enumerated, Buffer.of(REASONS[reason])))
  return sequence(encodeDerUnsigned(fromHex(serial)), encodeDerTime(at), why)
}

/** Encodes a list that holds one extension. */
function extensions(oid: Uint8Array, value: Uint8Array): Buffer {
  return sequence(sequence(oid, encodeDer(DER_TAGS.octetString, value)))
}

function nameOf(issuer: Certificate): Uint8Array {
  return new Uint8Array(new x509.X509Certificate(Uint8Array.from(issuer)).subjectName.toArrayBuffer())
}

/**
 * Parses a revocation list and verifies its signature, but not its age.
 * @param issuer the authority's certificate
 * @throws AskeeError `certificate/malformed`, `certificate/too-large`, `certificate/list-signature`
 */
export function readRevocationList(bytes: Uint8Array, issuer: Certificate): RevocationList {
  if (bytes.byteLength > MAX_REVOCATION_LIST_BYTES) {
    throw new AskeeError(
      'certificate/too-large',
      `the list of revoked certificates has ${bytes.byteLength} bytes, at most ${MAX_REVOCATION_LIST_BYTES}`,
    )
  }
  const unreadable = 'the list of revoked certificates cannot be read'
  const { signed, signature, name, list } = orFail('certificate/malformed', unreadable, () => parse(bytes))
  const { publicKey, subject } = new X509Certificate(issuer)
  if (bytesEqual(name, nameOf(issuer)) && verifyWith('sha256', signed, publicKey, signature)) return list
  const signer = subject.replaceAll('\n', ', ')
  throw new AskeeError('certificate/list-signature', `${signer} did not sign this list`)
}

/** Parses a DER revocation list. Throws a RangeError if it is malformed. */
function parse(bytes: Uint8Array): {
  signed: Uint8Array
  signature: Uint8Array
  name: Uint8Array
  list: RevocationList
} {
  const outside = new DerReader(bytes)
  const whole = new DerReader(outside.next(DER_TAGS.sequence).content)
  outside.end()
  const signed = whole.next(DER_TAGS.sequence)
  assertIs(whole.next(DER_TAGS.sequence), ECDSA_SHA256)
  const { content: bits } = whole.next(DER_TAGS.bitString)
  whole.end()
  if (bits[0] !== 0) throw new RangeError('half a byte')

  const inside = new DerReader(signed.content)
  assertIs(inside.next(DER_TAGS.integer), VERSION_2)
  assertIs(inside.next(DER_TAGS.sequence), ECDSA_SHA256)
  const name = inside.next(DER_TAGS.sequence).whole
  const from = decodeDerTime(inside.next())
  const until = decodeDerTime(inside.next())
  const revoked = inside.peek() === DER_TAGS.sequence ? entriesOf(inside.next()) : []
  const extensions = new DerReader(inside.next(DER_TAGS.extensions).content)
  inside.end()
  const number = numberOf(extensions.next(DER_TAGS.sequence))
  extensions.end()
  return { signed: signed.whole, signature: bits.subarray(1), name, list: { number, from, until, revoked } }
}

function entriesOf({ content }: DerElement): RevokedCertificate[] {
  const reader = new DerReader(content)
  const entries: RevokedCertificate[] = []
  while (!reader.isAtEnd()) {
    const entry = new DerReader(reader.next(DER_TAGS.sequence).content)
    const serial = toHex(decodeDerUnsigned(entry.next(DER_TAGS.integer)))
    const at = decodeDerTime(entry.next())
    const value = extensionValue(entry.next(DER_TAGS.sequence), REASON_CODE)
    entry.end()
    const number = new DerReader(value).next(DER_TAGS.enumerated).content[0]
    const reason = Object.entries(REASONS).find(([, code]) => code === number)?.[0]
    if (reason === undefined) throw new RangeError('no reason')
    entries.push({ serial, at, reason: reason as CertificateRevocationReason })
  }
  return entries
}

function numberOf(extensions: DerElement): number {
  const value = extensionValue(extensions, CRL_NUMBER)
  const digits = decodeDerUnsigned(new DerReader(value).next(DER_TAGS.integer))
  if (digits.byteLength > MAX_NUMBER_BYTES) throw new RangeError('a number of more than 48 bits')
  return Buffer.from(digits).readUIntBE(0, digits.byteLength)
}

/** Returns the value of the extension `oid`. Throws if any other extension is present, since it may be critical. */
function extensionValue(extensions: DerElement, oid: Uint8Array): Uint8Array {
  const all = new DerReader(extensions.content)
  const one = new DerReader(all.next(DER_TAGS.sequence).content)
  all.end()
  assertIs(one.next(DER_TAGS.oid), oid)
  // Some encoders write the `critical` flag even when it has the default value.
  if (one.peek() === DER_TAGS.boolean) one.next()
  const { content } = one.next(DER_TAGS.octetString)
  one.end()
  return content
}

function assertIs({ whole }: DerElement, expected: Uint8Array): void {
  if (!bytesEqual(whole, expected)) throw new RangeError('unexpected element')
}

import { X509Certificate } from 'node:crypto'
import { existsSync } from 'node:fs'
import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { AskeeError, shellQuote, type Timestamp } from '@askee/core'
import { type Certificate, fromPem, NODE_REVOCATION_RETENTION } from '@askee/keys/authority'

/**
 * The base file name of an issuer's certificate, revocation list and key. Each renewal adds an intermediate certificate with the
 * next number. A renewal overwrites no file, so interrupting it cannot damage the earlier intermediates.
 */
export type IssuerName = 'root' | 'intermediate' | `intermediate-${number}`

export interface IntermediateCertificate {
  readonly name: IssuerName
  readonly ordinal: number
  readonly certificate: Certificate
}

export interface AuthorityCertificates {
  readonly root: Certificate
  /** The intermediate certificates, oldest first. The last one issues node certificates. */
  readonly intermediates: readonly [IntermediateCertificate, ...IntermediateCertificate[]]
}

export function intermediateIssuerName(ordinal: number): IssuerName {
  return ordinal === 1 ? 'intermediate' : `intermediate-${ordinal}`
}

export function certificatePath(directory: string, which: IssuerName): string {
  return join(directory, `${which}.pem`)
}

export function revocationListPath(directory: string, which: IssuerName): string {
  return join(directory, `${which}-list.pem`)
}

/** The serial number in lowercase hexadecimal, as in revocation lists. */
export function certificateSerial(certificate: Certificate): string {
  return new X509Certificate(certificate).serialNumber.toLowerCase()
}

/** The newest intermediate, which issues node certificates. */
export function newestIntermediate({ intermediates }: AuthorityCertificates): IntermediateCertificate {
  return intermediates.at(-1) as IntermediateCertificate
}

/**
 * Returns the intermediate certificates that still need a revocation list (CRL). An intermediate needs one for as long as a node
 * certificate that it issued may be valid.
 * @param revoked the serial numbers that the root has revoked
 */
export function intermediatesNeedingCrl(
  { intermediates }: AuthorityCertificates,
  revoked: ReadonlySet<string>,
  now: Timestamp,
): readonly IntermediateCertificate[] {
  return intermediates.filter(({ certificate }, index) => {
    const next = intermediates[index + 1]?.certificate
    const since = next === undefined ? now : new X509Certificate(next).validFromDate.getTime()
    return now < since + NODE_REVOCATION_RETENTION && !revoked.has(certificateSerial(certificate))
  })
}

/**
 * Reads an authority's certificates. Call it before any function that creates files. A mistyped `directory` then causes an error,
 * and no folder is created there.
 * @throws AskeeError `agent/no-authority`, `certificate/malformed`
 */
export async function readAuthorityCertificates(directory: string): Promise<AuthorityCertificates> {
  const root = await readPemFile(directory, certificatePath(directory, 'root'), 'CERTIFICATE')
  const [first, ...others] = await readIntermediates(directory)
  if (first === undefined) throw noAuthority(directory, certificatePath(directory, 'intermediate'))
  return { root, intermediates: [first, ...others] }
}

/** Reads the intermediate certificates in a folder, oldest first. Returns none if the folder is missing. */
export async function readIntermediates(directory: string): Promise<readonly IntermediateCertificate[]> {
  const files = existsSync(directory) ? await readdir(directory) : []
  const ordinals = files.flatMap((file) => {
    const [, digits] = /^intermediate(?:-([1-9][0-9]{0,5}))?\.pem$/.exec(file) ?? []
    const ordinal = Number(digits ?? 1)
    return file === `${intermediateIssuerName(ordinal)}.pem` ? [ordinal] : []
  })
  const read = async (ordinal: number): Promise<IntermediateCertificate> => {
    const name = intermediateIssuerName(ordinal)
    const path = certificatePath(directory, name)
    return { name, ordinal, certificate: await readPemFile(directory, path, 'CERTIFICATE') }
  }
  return Promise.all(ordinals.sort((a, b) => a - b).map(read))
}

/** @throws AskeeError `agent/no-authority`, `certificate/malformed` */
export async function readPemFile(
  directory: string,
  path: string,
  kind: 'CERTIFICATE' | 'X509 CRL',
): Promise<Uint8Array> {
  const text = await readFile(path, 'latin1').catch((cause: unknown) => {
    throw noAuthority(directory, path, cause)
  })
  return fromPem(text, kind)
}

function noAuthority(directory: string, path: string, cause?: unknown): AskeeError {
  const advice = existsSync(join(directory, 'keys'))
    ? `The authority's keys exist. Put root.pem, the intermediates' certificates and the newest published revocation lists back into ${directory}, then run: askee authority recover ${shellQuote(directory)}. If init was interrupted before anything was published: askee authority init --take-keys`
    : 'Make an authority there with askee authority init.'
  return new AskeeError('agent/no-authority', `${path} cannot be read. ${advice}`, { path }, { cause })
}

import { AskeeError } from '@askee/core'
import type { Identity } from '../identity.ts'
import { ED25519_PKCS8 } from '../identity.ts'
import type { Certificate } from './issue.ts'

/** Encodes certificates as PEM (RFC 7468). */
export function toPem(...certificates: readonly Certificate[]): string {
  return certificates.map((der) => pem('CERTIFICATE', der)).join('')
}

export function revocationListToPem(list: Uint8Array): string {
  return pem('X509 CRL', list)
}

function pem(label: string, der: Uint8Array): string {
  const base64 = Buffer.from(der).toString('base64')
  const lines = base64.match(/.{1,64}/g) ?? []
  return `-----BEGIN ${label}-----\n${lines.join('\n')}\n-----END ${label}-----\n`
}

/** Maximum length of a PEM text, enough for a revocation list of 20,000 entries. */
const MAX_PEM_CHARACTERS = 1_500_000

/**
 * Decodes the first PEM block of the given kind.
 * @throws AskeeError `certificate/malformed`, `certificate/too-large`
 */
export function fromPem(text: string, kind: 'CERTIFICATE' | 'X509 CRL'): Uint8Array {
  if (text.length > MAX_PEM_CHARACTERS) {
    throw new AskeeError('certificate/too-large', `expected at most ${MAX_PEM_CHARACTERS} characters`)
  }
  const begin = `-----BEGIN ${kind}-----`
  const start = text.indexOf(begin)
  const end = text.indexOf(`-----END ${kind}-----`, start)
  const body = start < 0 || end < 0 ? '' : text.slice(start + begin.length, end).replace(/\s/g, '')
  const der = Buffer.from(body, 'base64')
  if (der.byteLength > 0 && der.toString('base64') === body) return new Uint8Array(der)
  throw new AskeeError('certificate/malformed', `expected "${begin}" and base64 below it`)
}

/** A node's private key as PEM, for this process's TLS context. It must never be stored or logged. */
export function identityToPem(identity: Identity): string {
  return pem('PRIVATE KEY', Buffer.concat([ED25519_PKCS8, identity.exportSeed()]))
}

import { hash } from 'node:crypto'
import { type AskeeError, fromUtf8, parse, utf8 } from '@askee/core'
import { type Identity, publicKeyFromNodeId, verifySignature } from '@askee/keys'
import type { z } from 'zod'
import { consentError } from '../errors.ts'

/**
 * Compact JWS (RFC 7515) with EdDSA (RFC 8037). Only one canonical form is accepted:
 * - The header is `{alg, typ, kid}`, where `kid` is the issuer's id, which contains the issuer's public key.
 * - The header and the payload are JSON exactly as `JSON.stringify` writes it.
 * - The base64url encoding has no padding or stray bits.
 *
 * A document therefore has only one encoding, and cannot select a key or an algorithm.
 */

/** A parsed JWS, whose signature is not checked until `verify` is called. */
export interface UnverifiedJws {
  /** The `iss` claim, which names the key that must have signed the document. */
  readonly issuer: string
  readonly payload: unknown
  /** Checks the signature. @throws AskeeError `consent/signature` */
  verify(): void
}

interface DocumentFormat<S extends z.ZodType> {
  /** What error messages call the document. */
  readonly name: string
  /** The JWS `typ` header, so that no other signed document passes as this one. */
  readonly type: string
  readonly maxBytes: number
  /** The payload's `ver` field, if it has one. */
  readonly version?: number
  readonly schema: S
}

const SEGMENT = /^[A-Za-z0-9_-]+$/
const HEADER_KEYS = ['alg', 'typ', 'kid']

/** Signs `payload` as a compact JWS with the `typ` header `type`. The payload's `iss` must be the signer's id. */
export function signJws(identity: Identity, type: string, payload: { readonly iss: string }): string {
  const header = { alg: 'EdDSA', typ: type, kid: identity.id }
  const input = `${base64url(JSON.stringify(header))}.${base64url(JSON.stringify(payload))}`
  return `${input}.${Buffer.from(identity.sign(utf8(input))).toString('base64url')}`
}

/**
 * Checks a document's form, version, schema and signature, in that order, and returns its payload.
 * @throws AskeeError with a ConsentErrorCode
 */
export function verifyDocument<S extends z.ZodType>(text: string, format: DocumentFormat<S>): z.output<S> {
  const { name, type, maxBytes, version, schema } = format
  const jws = parseJws(text, type, maxBytes)
  const { ver } = jws.payload as { ver?: unknown }
  if (version !== undefined && typeof ver === 'number' && ver !== version) {
    throw consentError('consent/version', `expected a ${name} of version ${version}, received ${ver}`)
  }
  const payload = parsePayload(jws.payload, schema, name)
  jws.verify()
  return payload
}

/** Validates the payload of the document called `name`. @throws AskeeError `consent/malformed` */
export function parsePayload<S extends z.ZodType>(value: unknown, schema: S, name: string): z.output<S> {
  try {
    return parse(value, schema)
  } catch (cause) {
    throw malformed(`not a ${name}: ${(cause as AskeeError).message}`, cause)
  }
}

/** SHA-256 of a document's text, hexadecimal. */
export function digestOfText(text: string): string {
  return hash('sha256', text, 'hex')
}

/**
 * Parses a JWS without checking its signature. Until `verify` has succeeded, use only the payload's version field.
 * @throws AskeeError `consent/malformed`, `consent/type`, `consent/algorithm` or `consent/header`
 */
export function parseJws(text: string, type: string, maxBytes: number): UnverifiedJws {
  if (text.length > maxBytes)
    throw malformed(`expected at most ${maxBytes} characters, received ${text.length}`)
  const parts = text.split('.')
  if (parts.length !== 3) throw malformed(`expected a compact JWS of three parts, received ${parts.length}`)
  const [head, body, signature] = parts as [string, string, string]
  const header = jsonOf('header', head)
  checkHeader(header, type)
  const payload = jsonOf('payload', body)
  const issuer = (payload as { iss?: unknown } | null)?.iss
  if (typeof issuer !== 'string') throw malformed('expected an issuer (iss)')
  const { kid } = header as { kid: unknown }
  if (kid !== issuer) {
    const message = `expected the key of the issuer ${issuer}, the header names ${String(kid)}`
    throw consentError('consent/header', message)
  }
  return {
    issuer,
    payload,
    verify: () => {
      const valid =
        isSegment(signature) &&
        verifySignature(keyOf(issuer), utf8(`${head}.${body}`), Buffer.from(signature, 'base64url'))
      if (!valid) throw consentError('consent/signature', `the signature was not made by ${issuer}`)
    },
  }
}

function keyOf(issuer: string): Uint8Array {
  try {
    return publicKeyFromNodeId(issuer)
  } catch (cause) {
    throw malformed('the issuer is not the id of an Ed25519 key', cause)
  }
}

function checkHeader(header: unknown, type: string): void {
  const fields = header as { alg?: unknown; typ?: unknown } | null
  if (fields?.typ !== type) {
    throw consentError('consent/type', `expected a document of type ${type}, received ${String(fields?.typ)}`)
  }
  if (fields.alg !== 'EdDSA') {
    throw consentError('consent/algorithm', `expected algorithm EdDSA, received ${String(fields.alg)}`)
  }
  const extra = Object.keys(fields).find((key) => !HEADER_KEYS.includes(key))
  if (extra !== undefined) {
    throw consentError(
      'consent/header',
      `expected the header fields ${HEADER_KEYS.join(', ')} and no ${extra}`,
    )
  }
}

/** Parses one segment. Non-canonical JSON (duplicate keys, spaces, escapes) is refused, because parsers differ on it. */
function jsonOf(what: string, segment: string): unknown {
  if (!isSegment(segment)) throw malformed(`the ${what} is not canonical base64url`)
  let value: unknown
  let text: string
  try {
    text = fromUtf8(Buffer.from(segment, 'base64url'))
    value = JSON.parse(text)
  } catch (cause) {
    throw malformed(`the ${what} is not JSON`, cause)
  }
  if (JSON.stringify(value) === text) return value
  throw malformed(`the ${what} is not canonical JSON: it has a duplicate key, spaces or escapes`)
}

function malformed(text: string, cause?: unknown): AskeeError {
  return consentError('consent/malformed', text, {}, cause)
}

function isSegment(text: string): boolean {
  return SEGMENT.test(text) && Buffer.from(text, 'base64url').toString('base64url') === text
}

function base64url(text: string): string {
  return Buffer.from(text).toString('base64url')
}

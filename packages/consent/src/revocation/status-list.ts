import { deflateSync, inflateSync } from 'node:zlib'
import type { Milliseconds, Timestamp } from '@askee/core'
import type { Identity } from '@askee/keys'
import { z } from 'zod'
import { consentError } from '../errors.ts'
import { MAX_CLOCK_SKEW_MS, nodeIdSchema, statusUriSchema, unixSecondsSchema } from '../signed-fields.ts'
import { signJws, verifyDocument } from '../token/jws.ts'
import { MAX_DELEGATION_BYTES, verifyStatusKeyDelegation } from './status-key.ts'

/** Maximum size of a status list, to fit in one DHT record. A list of 4,096 tokens, 1,000 of them revoked, takes about 1 KiB. */
const MAX_STATUS_LIST_BYTES = 6144
/** Maximum size of a status list together with the owner's delegation to the key that signed it. */
export const MAX_DELEGATED_STATUS_LIST_BYTES = MAX_DELEGATION_BYTES + 1 + MAX_STATUS_LIST_BYTES
/** Maximum size of a decompressed status list, as a guard against decompression bombs. It allows 4 million entries. */
const MAX_INFLATED_BYTES = 1024 * 1024
/** Bits per entry, enough for the statuses valid, invalid and suspended. */
const BITS = 2

export type TokenStatus = 'valid' | 'invalid' | 'suspended' | 'unknown'
const STATUSES: readonly TokenStatus[] = ['valid', 'invalid', 'suspended']

export interface StatusList {
  readonly uri: string
  readonly issuedAt: Timestamp
  readonly expires: Timestamp
  /** Returns the status of the token at `index`. @throws AskeeError `consent/malformed` if it is out of range */
  at(index: number): TokenStatus
}

const BASE64URL = /^[A-Za-z0-9_-]+$/

const schema = z.strictObject({
  iss: nodeIdSchema,
  sub: statusUriSchema,
  iat: unixSecondsSchema,
  exp: unixSecondsSchema,
  ttl: z.number().int().positive(),
  status_list: z.strictObject({
    bits: z.union([z.literal(1), z.literal(2), z.literal(4), z.literal(8)]),
    lst: z.string().max(MAX_STATUS_LIST_BYTES).regex(BASE64URL),
  }),
})

/** Token Status List (IETF draft-ietf-oauth-status-list): one JWT with the status of many tokens. */
const FORMAT = { name: 'status list', type: 'statuslist+jwt', maxBytes: MAX_STATUS_LIST_BYTES, schema }

/** Signs the issuer's status list. Entries without a given status are valid. */
export function signStatusList(
  issuer: Identity,
  list: {
    uri: string
    now: Timestamp
    lifetime: Milliseconds
    entries: number
    statuses: ReadonlyMap<number, 'invalid' | 'suspended'>
  },
): string {
  const bytes = new Uint8Array(Math.ceil((list.entries * BITS) / 8))
  for (const [index, status] of list.statuses) {
    const at = Math.floor((index * BITS) / 8)
    bytes[at] = (bytes[at] ?? 0) | (STATUSES.indexOf(status) << ((index * BITS) % 8))
  }
  const payload = {
    iss: issuer.id,
    sub: list.uri,
    iat: Math.floor(list.now / 1000),
    exp: Math.ceil((list.now + list.lifetime) / 1000),
    ttl: Math.max(1, Math.floor(list.lifetime / 2000)),
    status_list: { bits: BITS, lst: deflateSync(bytes, { level: 9 }).toString('base64url') },
  }
  return signJws(issuer, FORMAT.type, payload)
}

/**
 * Verifies a list signed by its issuer, or by a delegated key in the form `<status key>~<list>`.
 * @throws AskeeError with a ConsentErrorCode; `consent/expired` if it has expired
 */
export function verifyStatusList(
  text: string,
  expected: { readonly uri: string; readonly issuer: string },
  now: Timestamp,
): StatusList {
  const end = text.indexOf('~')
  const signer = end < 0 ? expected.issuer : verifyStatusKeyDelegation(text.slice(0, end), expected, now)
  const payload = verifyDocument(text.slice(end + 1), FORMAT)
  if (payload.iss !== signer) {
    throw consentError('consent/issuer', `expected a list of ${signer}, received one of ${payload.iss}`)
  }
  if (payload.sub !== expected.uri) {
    throw consentError('consent/subject', `expected the list ${expected.uri}, received ${payload.sub}`)
  }
  if (payload.iat * 1000 > now + MAX_CLOCK_SKEW_MS) {
    // A future list would otherwise count as newer than every real one until that date.
    throw consentError('consent/not-yet-valid', 'the status list is dated in the future: a clock is wrong')
  }
  if (now >= payload.exp * 1000) throw consentError('consent/expired', 'the status list has expired')
  const { bits, lst } = payload.status_list
  // Only the compressed list is retained, because a verifier caches thousands and each may inflate to a megabyte.
  inflated(lst)
  return {
    uri: payload.sub,
    issuedAt: payload.iat * 1000,
    expires: payload.exp * 1000,
    at(index) {
      const byte = inflated(lst)[Math.floor((index * bits) / 8)]
      if (!Number.isSafeInteger(index) || index < 0 || byte === undefined) {
        throw consentError('consent/malformed', `the status list has no entry ${index}`)
      }
      return STATUSES[(byte >> ((index * bits) % 8)) & (2 ** bits - 1)] ?? 'unknown'
    },
  }
}

function inflated(lst: string): Uint8Array {
  try {
    return inflateSync(Buffer.from(lst, 'base64url'), { maxOutputLength: MAX_INFLATED_BYTES })
  } catch (cause) {
    throw consentError('consent/malformed', 'the status list does not inflate within its limit', {}, cause)
  }
}

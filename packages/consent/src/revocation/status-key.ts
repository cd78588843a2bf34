import type { Milliseconds, Timestamp } from '@askee/core'
import type { Identity } from '@askee/keys'
import { z } from 'zod'
import { consentError } from '../errors.ts'
import { MAX_CLOCK_SKEW_MS, nodeIdSchema, statusUriSchema, unixSecondsSchema } from '../signed-fields.ts'
import { signJws, verifyDocument } from '../token/jws.ts'

export const MAX_DELEGATION_BYTES = 1024
const LIFETIME_MS: Milliseconds = 7 * 24 * 3_600_000

const schema = z.strictObject({
  iss: nodeIdSchema,
  sub: statusUriSchema,
  iat: unixSecondsSchema,
  exp: unixSecondsSchema,
  /** The id of the delegated key, which embeds its public key. */
  key: nodeIdSchema,
})

/**
 * A delegation, by which the owner lets another key sign status lists. That way a peer's request never triggers a signature
 * with the owner's key, which can also grant consents.
 */
const FORMAT = { name: 'status key', type: 'statuskey+jwt', maxBytes: MAX_DELEGATION_BYTES, schema }

/** Signs a delegation that lets `key` sign the status list at `uri` for a week. */
export function signStatusKeyDelegation(owner: Identity, key: string, uri: string, now: Timestamp): string {
  const iat = Math.floor(now / 1000)
  const payload = { iss: owner.id, sub: uri, iat, exp: Math.ceil((now + LIFETIME_MS) / 1000), key }
  return signJws(owner, FORMAT.type, payload)
}

/** Verifies a delegation and returns the id of the key that may sign status lists. @throws AskeeError with a ConsentErrorCode */
export function verifyStatusKeyDelegation(
  text: string,
  { uri, issuer }: { readonly uri: string; readonly issuer: string },
  now: Timestamp,
): string {
  const { iss, sub, iat, exp, key } = verifyDocument(text, FORMAT)
  if (iss !== issuer) {
    throw consentError('consent/issuer', `expected a status key of ${issuer}, received one of ${iss}`)
  }
  if (sub !== uri) throw consentError('consent/subject', `expected a key for ${uri}, received one for ${sub}`)
  if (iat * 1000 > now + MAX_CLOCK_SKEW_MS) {
    throw consentError('consent/not-yet-valid', 'the status key is not valid yet: a clock is wrong')
  }
  if (now >= exp * 1000) throw consentError('consent/expired', 'the status key has expired')
  return key
}

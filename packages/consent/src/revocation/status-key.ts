import { type AskeeError, type Milliseconds, parse, type Timestamp } from '@askee/core'
import type { Identity } from '@askee/keys'
import { z } from 'zod'
import { consentError } from '../errors.ts'
import { nodeIdSchema, unixSecondsSchema } from '../signed-fields.ts'
import { parseJws, signJws } from '../token/jws.ts'

/**
 * The JWS `typ` header of a delegation, by which the owner lets another key sign status lists. That way a peer's request never
 * triggers a signature with the owner's key, which can also grant consents.
 */

const GRANT_TYPE = 'statuskey+jwt'
export const MAX_DELEGATION_BYTES = 1024
const GRANT_LIFETIME_MS: Milliseconds = 7 * 24 * 3_600_000
/** Tolerated clock skew, the same as for tokens. */
const MAX_AHEAD_MS = 5 * 60_000

const grantSchema = z.strictObject({
  iss: nodeIdSchema,
  sub: z.string().min(1).max(128),
  iat: unixSecondsSchema,
  exp: unixSecondsSchema,
  /** The id of the delegated key, which embeds its public key. */
  key: nodeIdSchema,
})

/** Signs a delegation that lets `key` sign the status list at `uri` for a week. */
export function signStatusKeyDelegation(owner: Identity, key: string, uri: string, now: Timestamp): string {
  const iat = Math.floor(now / 1000)
  const exp = Math.ceil((now + GRANT_LIFETIME_MS) / 1000)
  return signJws(owner, GRANT_TYPE, { iss: owner.id, sub: uri, iat, exp, key } as { iss: string })
}

/**
 * Verifies a delegation and returns the id of the key that may sign status lists.
 * @throws AskeeError with a ConsentErrorCode
 */
export function verifyStatusKeyDelegation(
  text: string,
  expected: { readonly uri: string; readonly issuer: string },
  now: Timestamp,
): string {
  const opened = parseJws(text, GRANT_TYPE, MAX_DELEGATION_BYTES)
  let grant: z.output<typeof grantSchema>
  try {
    grant = parse(opened.payload, grantSchema)
  } catch (cause) {
    throw consentError('consent/malformed', `not a status key: ${(cause as AskeeError).message}`, {}, cause)
  }
  opened.verify()
  if (grant.iss !== expected.issuer) {
    throw consentError(
      'consent/issuer',
      `expected a status key of ${expected.issuer}, received one of ${grant.iss}`,
    )
  }
  if (grant.sub !== expected.uri) {
    throw consentError('consent/subject', `expected a key for ${expected.uri}, received one for ${grant.sub}`)
  }
  if (grant.iat * 1000 > now + MAX_AHEAD_MS) {
    throw consentError('consent/not-yet-valid', 'the status key is not valid yet: a clock is wrong')
  }
  if (now >= grant.exp * 1000) throw consentError('consent/expired', 'the status key has expired')
  return grant.key
}

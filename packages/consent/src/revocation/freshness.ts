import type { Timestamp } from '@askee/core'
import { consentError } from '../errors.ts'
import type { ConsentClaims } from '../token/claims.ts'
import type { StatusList } from './status-list.ts'

/**
 * Maximum age of the newest evidence that a consent is not revoked. Without newer evidence, work on personal data stops after
 * minutes. Other work may continue for a day, because at worst it wastes electricity.
 */
const MAX_EVIDENCE_AGE_MS = { personal: 5 * 60_000, plain: 24 * 3_600_000 }

/** Returns the age, and the maximum age, of the newest evidence that a token is valid: the token itself or its status list. */
function measureEvidence(claims: ConsentClaims, list: StatusList | undefined, now: Timestamp) {
  const sensitivity = claims.data.includes('personal') ? 'personal' : 'plain'
  const age = now - Math.max(claims.issuedAt, list?.issuedAt ?? 0)
  return { sensitivity, age, maxAge: MAX_EVIDENCE_AGE_MS[sensitivity] }
}

/** Whether to fetch a new status list. That is due at half the maximum age, which leaves time to retry before work is blocked. */
export function needsNewStatusList(
  claims: ConsentClaims,
  list: StatusList | undefined,
  now: Timestamp,
): boolean {
  const { age, maxAge } = measureEvidence(claims, list, now)
  return age > maxAge / 2
}

/**
 * Checks a token against its status list, if there is one.
 * @throws AskeeError `consent/revoked`, `consent/suspended` or `consent/stale`
 */
export function checkTokenStatus(claims: ConsentClaims, list: StatusList | undefined, now: Timestamp): void {
  const status = list?.at(claims.status.index) ?? 'valid'
  if (status === 'suspended') throw consentError('consent/suspended', 'the consent is suspended for now')
  // Treat a status from a later version of the format as revoked.
  if (status !== 'valid') throw consentError('consent/revoked', 'the consent was revoked')
  const { sensitivity, age, maxAge } = measureEvidence(claims, list, now)
  if (age > maxAge) {
    const text = `the consent was last confirmed ${Math.round(age / 1000)} s ago; the limit for ${sensitivity} data is ${maxAge / 1000} s`
    throw consentError('consent/stale', text)
  }
}

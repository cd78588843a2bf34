import type { Milliseconds, Timestamp } from '@askee/core'
import { consentError } from '../errors.ts'
import type { DataCategory } from '../terms.ts'
import type { ConsentClaims } from '../token/claims.ts'
import type { StatusList } from './status-list.ts'

export type DataSensitivity = 'plain' | 'personal'

/**
 * Maximum age of the newest evidence that a consent is not revoked. Without newer evidence, work on personal data stops after
 * minutes. Other work may continue for a day, because at worst it wastes electricity.
 */
export const MAX_EVIDENCE_AGE_MS: Readonly<Record<DataSensitivity, Milliseconds>> = {
  personal: 5 * 60_000,
  plain: 24 * 3_600_000,
}

/** Classifies a consent by whether it covers personal data. */
export function classifyDataSensitivity(data: readonly DataCategory[]): DataSensitivity {
  return data.includes('personal') ? 'personal' : 'plain'
}

/** When the token was last known to be valid: the issue time of the token or of the status list, whichever is later. */
export function lastConfirmedValidAt(claims: ConsentClaims, list: StatusList | undefined): Timestamp {
  return Math.max(claims.issuedAt, list?.issuedAt ?? 0)
}

/**
 * Whether a new status list should be fetched for this token. The fetch is due after half of `MAX_EVIDENCE_AGE_MS`, which
 * leaves time to retry before work is blocked.
 */
export function needsNewStatusList(
  claims: ConsentClaims,
  list: StatusList | undefined,
  now: Timestamp,
): boolean {
  return (
    now - lastConfirmedValidAt(claims, list) > MAX_EVIDENCE_AGE_MS[classifyDataSensitivity(claims.data)] / 2
  )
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
  const risk = classifyDataSensitivity(claims.data)
  const age = now - lastConfirmedValidAt(claims, list)
  if (age > MAX_EVIDENCE_AGE_MS[risk]) {
    throw consentError(
      'consent/stale',
      `the consent was last confirmed ${Math.round(age / 1000)} s ago; the limit for ${risk} data is ${MAX_EVIDENCE_AGE_MS[risk] / 1000} s`,
    )
  }
}

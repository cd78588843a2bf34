/** The one rule for when to announce an expiry, and its wording. */
import type { Milliseconds, Timestamp } from '@askee/core'
import { DAY } from '@askee/core/units'
import type { ConsentView } from './api/consents.ts'

const MAX_NOTICE: Milliseconds = 7 * DAY

/** The period in which something is valid. */
export interface Validity {
  readonly since: Timestamp
  readonly until: Timestamp
}

/** How long before an expiry it is announced: a week, or a quarter of the lifetime if that is shorter. */
export function noticePeriodOf({ since, until }: Validity): Milliseconds {
  return Math.min(MAX_NOTICE, (until - since) / 4)
}

/** Whether an expiry is announced now. It stays announced for as long after the expiry as before it. */
export function isNearExpiry(validity: Validity, now: Timestamp): boolean {
  return Math.abs(validity.until - now) < noticePeriodOf(validity)
}

/** Formats an expiry as `expires on 2026-01-31 14:05 UTC`, or as `expired on …` once it has passed. */
export function formatExpiry(until: Timestamp, now: Timestamp): string {
  const minute = new Date(until).toISOString().slice(0, 16).replace('T', ' ')
  return `${until <= now ? 'expired' : 'expires'} on ${minute} UTC`
}

/** Whether it is time to ask the volunteer to renew a consent. */
export function isDueForRenewal(
  consent: Pick<ConsentView, 'live' | 'renewalsLeft' | 'expires' | 'changed'>,
  now: number,
): boolean {
  const { live, renewalsLeft, expires: until, changed: since } = consent
  return live && renewalsLeft > 0 && now < until && until - now <= noticePeriodOf({ since, until })
}

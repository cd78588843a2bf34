import type { ConsentView } from './api/consents.ts'

const NOTICE_MS = 3 * 24 * 3_600_000

/**
 * Whether it is time to ask the volunteer to renew a consent. That time begins three days before the consent expires. For a
 * consent of less than twelve days, it begins with the last quarter of the consent's lifetime.
 */
export function isDueForRenewal(
  consent: Pick<ConsentView, 'live' | 'renewalsLeft' | 'expires' | 'changed'>,
  now: number,
): boolean {
  const { live, renewalsLeft, expires, changed } = consent
  const left = expires - now
  return live && renewalsLeft > 0 && left > 0 && left <= Math.min(NOTICE_MS, (expires - changed) / 4)
}

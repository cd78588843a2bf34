import type { ConsentView } from './api/consents.ts'

const NOTICE_MS = 3 * 24 * 3_600_000

/**
 * Whether it is time to ask the volunteer to renew a consent: in its last three days, or in the last quarter of its lifetime
 * if that is shorter.
 */
export function isDueForRenewal(
  consent: Pick<ConsentView, 'live' | 'renewalsLeft' | 'expires' | 'changed'>,
  now: number,
): boolean {
  const { live, renewalsLeft, expires, changed } = consent
  const left = expires - now
  return live && renewalsLeft > 0 && left > 0 && left <= Math.min(NOTICE_MS, (expires - changed) / 4)
}

import type { ConsentView } from './api/consents.ts'

const NOTICE_MS = 3 * 24 * 3_600_000

/** Whether to ask for a renewal: in a consent's last three days, or in the last quarter of its lifetime if that is shorter. */
export function isDueForRenewal(
  {
    live,
    renewalsLeft,
    expires,
    changed,
  }: Pick<ConsentView, 'live' | 'renewalsLeft' | 'expires' | 'changed'>,
  now: number,
): boolean {
  const left = expires - now
  return live && renewalsLeft > 0 && left > 0 && left <= Math.min(NOTICE_MS, (expires - changed) / 4)
}

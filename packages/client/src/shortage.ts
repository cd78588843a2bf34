import type { VolunteerPageView, VolunteerState } from './api/volunteers.ts'

/** The states of connected volunteers that can take a new job, now or once they are idle. */
const USABLE_STATES: readonly VolunteerState[] = [
  'working',
  'in-use',
  'paused',
  'no-task',
  'backoff',
  'no-offer',
]

/**
 * Returns the number of connected volunteers if they are too few for f+1 equal answers, and otherwise undefined.
 * @param trustsOwn whether one of the researcher's own machines decides a task alone
 */
export function findVolunteerShortage(
  { totals, volunteers }: VolunteerPageView,
  f: number,
  trustsOwn: boolean,
): number | undefined {
  const usable = USABLE_STATES.reduce((sum, state) => sum + (totals.states[state] ?? 0), 0)
  // A site's nodes usually start after the job.
  const hasOwn = volunteers.some(
    ({ own, state, siteNodes }) => own && (siteNodes !== undefined || USABLE_STATES.includes(state)),
  )
  return usable > f || (trustsOwn && hasOwn) ? undefined : usable
}

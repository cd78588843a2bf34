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

/** How many peers a status must list for {@link findVolunteerShortage}. */
export const SHORTAGE_PEERS = 50

/**
 * Returns the number of connected computers if they are too few for f+1 equal answers, and otherwise undefined. A volunteer is
 * known only from its first offer on, so every other peer counts too, except this node's relays. This is an estimate for a job
 * that does not exist yet. Once it does, the scheduler's wait reasons apply.
 * @param trustsOwn whether one of the researcher's own machines decides a task alone
 */
export function findVolunteerShortage(
  { totals, volunteers }: VolunteerPageView,
  { peers, addresses }: { readonly peers: readonly string[]; readonly addresses: readonly string[] },
  f: number,
  trustsOwn: boolean,
): number | undefined {
  const known = new Set(volunteers.map(({ node }) => node))
  const newcomers = peers.filter((peer) => !known.has(peer) && !addresses.some((one) => one.includes(peer)))
  const usable = USABLE_STATES.reduce((sum, state) => sum + (totals.states[state] ?? 0), newcomers.length)
  // A site's nodes usually start after the job.
  const hasOwn = volunteers.some(
    ({ own, state, siteNodes }) => own && (siteNodes !== undefined || USABLE_STATES.includes(state)),
  )
  return usable > f || (trustsOwn && hasOwn) ? undefined : usable
}

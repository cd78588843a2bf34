import type { Milliseconds } from '@askee/core'

/**
 * Parameters of the lease that decides which of several machines is the primary.
 * Machines write lease records to the backup targets, which are trusted only to return the latest record. The primary
 * must step down unless it renews its record within `lease`, counted from the start of its previous write. Another machine takes
 * over by writing a record of its own, which must stay unchanged on a majority of the targets for longer than `lease`. A write by
 * any other machine restarts that wait, so delayed messages are harmless. All times are local, so clocks need not agree.
 */
export interface LeaseTerms {
  readonly places: number
  readonly lease: Milliseconds
}

/**
 * The fingerprint of a target's lease record, and when it was first observed. Every write has a different
 * fingerprint.
 */
export interface LeaseObservation {
  readonly mark: string
  readonly since: Milliseconds
}

/** The lease record last observed on each backup target, by the target's index. */
export type LeaseObservations = ReadonlyMap<number, LeaseObservation>

/** The lease duration plus a safety margin for 1 % clock drift and for clock granularity. */
export function leaseDurationWithMargin({ lease }: LeaseTerms): Milliseconds {
  return lease * 1.05
}

export function isMajority(count: number, { places }: LeaseTerms): boolean {
  return 2 * count > places
}

export interface LeasePoll {
  /** The time before the first target was queried. */
  readonly began: Milliseconds
  /** The responses, each with its arrival time. */
  readonly found: LeaseObservations
}

/**
 * What a machine that is not the primary does next:
 * - `wait`: the lease has not expired
 * - `silent`: the lease has expired, but it is too early to claim it
 * - `ask`: claim the lease by writing a record
 * - `live`: act as the primary, for one lease period from the start of the poll
 */
export type ElectionStep = 'wait' | 'silent' | 'ask' | 'live'

/**
 * How many lease periods a machine waits before it tries to become the primary. The wait lets a machine that tried earlier finish
 * taking over; otherwise the two would block each other for ever.
 */
const CLAIM_DELAY_LEASES = 1.4

/**
 * Decides the next step after a poll.
 * @param own the fingerprints of the last record that this machine wrote
 * @returns the step and the updated observations
 */
export function nextElectionStep(
  terms: LeaseTerms,
  known: LeaseObservations,
  { began, found }: LeasePoll,
  own: ReadonlyMap<number, string>,
): { readonly observations: LeaseObservations; readonly step: ElectionStep } {
  // The timer restarts for a target that did not respond, so that the primary has a full lease to renew there after
  // an outage.
  const observations = new Map<number, LeaseObservation>()
  for (const [at, observation] of found) {
    const before = known.get(at)
    observations.set(at, before?.mark === observation.mark ? before : observation)
  }
  const quietFor = (span: Milliseconds) => [...observations].filter(([, { since }]) => began - since >= span)
  const quiet = quietFor(leaseDurationWithMargin(terms))
  const isOwn = ([at, { mark }]: readonly [number, LeaseObservation]): boolean => own.get(at) === mark
  if (!isMajority(quiet.length, terms)) return { observations, step: 'wait' }
  if (isMajority(quiet.filter(isOwn).length, terms)) return { observations, step: 'live' }
  return {
    observations,
    step: isMajority(quietFor(terms.lease * CLAIM_DELAY_LEASES).length, terms) ? 'ask' : 'silent',
  }
}

/** Returns the lease's expiry after a renewal. It is extended only if a majority accepted the renewal in time. */
export function renewedLeaseExpiry(
  terms: LeaseTerms,
  until: Milliseconds,
  { sent, taken, now }: { readonly sent: Milliseconds; readonly taken: number; readonly now: Milliseconds },
): Milliseconds {
  return isMajority(taken, terms) && now < until ? Math.max(until, sent + terms.lease) : until
}

import type { Milliseconds } from '@askee/core'

/**
 * Parameters of the lease that decides which of several machines is the primary.
 *
 * Machines write lease records to the backup targets. A target is trusted only to return the latest record.
 * The primary must renew its record within `lease` of the start of its previous write, or else step down.
 * Another machine takes over by writing its own record. That record must then stay unchanged on a majority of the targets for
 * longer than `lease`. A write by any other machine restarts this wait, so delayed messages are harmless.
 * Each machine measures times on its own clock, so clocks need not agree.
 */
export interface LeaseTerms {
  readonly places: number
  readonly lease: Milliseconds
}

/** The fingerprint of a target's lease record, which every write changes, and when this machine first saw it. */
export interface LeaseObservation {
  readonly mark: string
  readonly since: Milliseconds
}

/** The lease record last observed on each backup target, by the target's index. */
export type LeaseObservations = ReadonlyMap<number, LeaseObservation>

/** After how many lease periods an unchanged record counts as expired. The extra 5 % covers 1 % clock drift and coarse clocks. */
const EXPIRY_LEASES = 1.05

export function isMajority(count: number, { places }: LeaseTerms): boolean {
  return 2 * count > places
}

export interface LeasePollResult {
  /** The time before the first target was queried. */
  readonly began: Milliseconds
  /** The lease record that each responding target returned, with the time at which the response arrived. */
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
 * For how many lease periods the lease records must stay unchanged before a machine claims the lease. The delay lets a machine
 * that claimed earlier finish taking over. Without the delay, the two machines would block each other for ever.
 */
const CLAIM_DELAY_LEASES = 1.4

/**
 * Decides what a machine that is not the primary does after polling the backup targets.
 * @param own the fingerprint of the last record that this machine wrote to each target
 * @returns the step and the updated observations
 */
export function nextElectionStep(
  terms: LeaseTerms,
  known: LeaseObservations,
  { began, found }: LeasePollResult,
  own: ReadonlyMap<number, string>,
): { readonly observations: LeaseObservations; readonly step: ElectionStep } {
  // The timer restarts for a target that did not respond, so that the primary has a full lease to renew there after
  // an outage.
  const observations = new Map<number, LeaseObservation>()
  for (const [at, observation] of found) {
    const before = known.get(at)
    observations.set(at, before?.mark === observation.mark ? before : observation)
  }
  const quietFor = (leases: number) =>
    [...observations].filter(([, { since }]) => began - since >= terms.lease * leases)
  const quiet = quietFor(EXPIRY_LEASES)
  const quietOwn = quiet.filter(([at, { mark }]) => own.get(at) === mark)
  if (!isMajority(quiet.length, terms)) return { observations, step: 'wait' }
  if (isMajority(quietOwn.length, terms)) return { observations, step: 'live' }
  return { observations, step: isMajority(quietFor(CLAIM_DELAY_LEASES).length, terms) ? 'ask' : 'silent' }
}

/**
 * Returns the lease's expiry time after an attempt to renew it. The lease is extended only if a majority of the targets accepted
 * the renewal before the old expiry time, `until`.
 */
export function renewedLeaseExpiry(
  terms: LeaseTerms,
  until: Milliseconds,
  { sent, taken, now }: { readonly sent: Milliseconds; readonly taken: number; readonly now: Milliseconds },
): Milliseconds {
  return isMajority(taken, terms) && now < until ? Math.max(until, sent + terms.lease) : until
}

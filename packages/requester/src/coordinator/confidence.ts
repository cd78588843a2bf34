import { SPOT_CHECK_RATE_DENOMINATOR } from './provisional.ts'
import { refereeBudget } from './referee.ts'
import type { CoordinatorState } from './state.ts'
import type { TaskRecord } from './task.ts'

/** How thoroughly a campaign's results were verified. */
export interface VerificationStats {
  /** Number of accepted results. */
  readonly results: number
  /** Number of results that were chosen at random and recomputed by a volunteer or by the requester. */
  readonly audited: number
  /** Number of results that were proven wrong. */
  readonly lies: number
  /** Number of results that were recomputed after a node was caught cheating. */
  readonly recomputed: number
  /** Tasks whose result was replaced or withdrawn after it had been accepted. */
  readonly corrected: readonly number[]
  /** Upper bound on the number of wrong results, at 95 % confidence, if at most half of the volunteers collude. */
  readonly wrongAtMost: number
  /** Number of tasks that the requester computed itself. */
  readonly refereed: number
  readonly refereeBudget: number
}

/** One minus the confidence level. */
const ALPHA = 0.05
/** The probability that an audit by a volunteer exposes a wrong result, assuming that half of the volunteers collude. */
const HONEST_SHARE = 0.5

/**
 * Computes a campaign's verification statistics. Returns undefined if the campaign has no referee.
 *
 * `wrongAtMost` is the number of wrong results that can have escaped the completed audits, plus the number of disputed results
 * that only a majority decided.
 */
export function computeVerificationStats(state: CoordinatorState): VerificationStats | undefined {
  if (state.config.referee === undefined) return undefined
  const count = { results: 0, verified: 0, contested: 0, recomputed: 0 }
  const audits = { byReferee: 0, byVolunteer: 0, spotChecked: 0, failed: 0 }
  const missed = { audits: 0, spotChecks: 0 }
  const corrected: number[] = []
  for (const task of state.tasks) {
    if (task.review.isCorrected || (task.status === 'undecidable' && task.isWithdrawn))
      corrected.push(task.index)
    if (task.review.hasFailedAudit) audits.failed++
    if (task.status !== 'accepted') continue
    const { outcome, reference, witnesses } = task
    const isRepeated = reference !== null || witnesses.some(({ isAuditor }) => isAuditor)
    count.results++
    if (reference !== null) count.verified++
    if (outcome.contested) count.contested++
    if (task.review.audit === 'referee' && reference !== null) audits.byReferee++
    else if (task.review.audit === 'volunteer' && isRepeated) audits.byVolunteer++
    else if (task.review.isSpotChecked) audits.spotChecked++
    if (reference === null && task.review.audit === 'volunteer') missed.audits += countMissedDraws(task)
    else if (reference === null && task.review.isSpotChecked) missed.spotChecks += countMissedDraws(task)
    if (task.review.isRecomputed && isRepeated) count.recomputed++
  }
  const { results, verified, contested, recomputed } = count
  const { byReferee, byVolunteer, spotChecked, failed } = audits
  // A liar can avoid all spot checks but those at the lowest rate.
  const lowest = Math.min(1, results / SPOT_CHECK_RATE_DENOMINATOR / Math.max(1, spotChecked))
  const unforeseen = Math.max(0, byVolunteer - missed.audits + lowest * (spotChecked - missed.spotChecks))
  // Colluders may have lied only while the referee was busy, when a volunteer audited in its place.
  const refereeWeight = state.referee.hasDelegatedAudit ? HONEST_SHARE : 1
  // The referee's first audit may not have been drawn at random.
  const exposure =
    (refereeWeight * Math.max(0, byReferee - 1) + HONEST_SHARE * unforeseen) / Math.max(1, results)
  const escaping = boundEscapingResults(exposure, failed, results)
  return {
    results,
    audited: byReferee + byVolunteer + spotChecked,
    lies: state.accusations.length,
    recomputed,
    corrected,
    wrongAtMost: Math.min(results - verified, escaping + contested),
    refereed: state.referee.computed + (state.referee.failures ?? 0),
    refereeBudget: refereeBudget(state),
  }
}

/**
 * How many audits the task's missed draws cancel. Half of all draws reach an honest node, but every missed draw may have been
 * one of those. Two suffice, because they already assume that the first draw was honest and that a colluder answered instead.
 */
function countMissedDraws({ attempts: { missedDraws = 0, failedDraws = 0 } }: TaskRecord): number {
  return Math.min(2, missedDraws + failedDraws)
}

/**
 * The largest number n of undetected wrong results for which audits would detect at most `detected` others with a probability
 * of at least `ALPHA`. With nothing detected, that probability is (1 - exposure)^n.
 * @param exposure the probability that audits detect a wrong result
 */
function boundEscapingResults(exposure: number, detected: number, results: number): number {
  let [low, high] = [0, results]
  while (low < high) {
    const middle = Math.ceil((low + high) / 2)
    if (binomialCdf(detected, middle + detected, exposure) >= ALPHA) low = middle
    else high = middle - 1
  }
  return low
}

/** The probability of at most `successes` in `trials`. The terms are computed as logarithms, because they can underflow. */
function binomialCdf(successes: number, trials: number, probability: number): number {
  const logOdds = Math.log(probability) - Math.log1p(-probability)
  let logTerm = trials * Math.log1p(-probability)
  let sum = 0
  for (let i = 0; i <= successes; i++) {
    sum += Math.exp(logTerm)
    logTerm += Math.log((trials - i) / (i + 1)) + logOdds
  }
  return sum
}

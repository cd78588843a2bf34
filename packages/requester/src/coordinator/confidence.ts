import { refereeBudget } from './state/referee-budget.ts'
import type { CoordinatorState } from './state/state.ts'
import type { AcceptedTask, TaskRecord } from './state/task.ts'
import { HONEST_SHARE } from './verification/audits.ts'
import { hasRelaxedAudits, RELAXED_AUDIT_INTERVAL } from './verification/own-nodes.ts'
import { SPOT_CHECK_RATE_DENOMINATOR } from './verification/provisional.ts'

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
  /** Number of results that rest on one of the researcher's own nodes alone. Absent when 0. */
  readonly own?: number
  /** The hosts of sites whose nodes were proven wrong. Absent if there is none. */
  readonly faultyHosts?: string[]
}

/** One minus the confidence level. */
const ALPHA = 0.05

/** What the audits of some of a campaign's tasks covered and found. */
interface AuditSample {
  results: number
  byReferee: number
  byVolunteer: number
  spotChecked: number
  /** Results of one trusted volunteer alone, which only spot checks cover. */
  unreplicated: number
  failed: number
  missedAudits: number
  missedSpotChecks: number
  /** Results that were drawn for an audit, but that only their own node has computed. */
  uncompared: number
}

/**
 * Computes a campaign's verification statistics. Returns undefined if the campaign has no referee.
 *
 * `wrongAtMost` is the number of wrong results that can have escaped the completed audits, plus the number of disputed results
 * that only a majority decided. The researcher's own nodes are audited at other rates, so their results are bounded separately.
 */
export function computeVerificationStats(state: CoordinatorState): VerificationStats | undefined {
  if (state.config.referee === undefined) return undefined
  const count = { results: 0, verified: 0, contested: 0, recomputed: 0, own: 0 }
  const [others, own] = [createSample(), createSample()]
  const corrected: number[] = []
  for (const task of state.tasks) {
    if (task.review.isCorrected || (task.status === 'undecidable' && task.isWithdrawn))
      corrected.push(task.index)
    addToSample(task.review.isOwnDraw ? own : others, task)
    if (task.status !== 'accepted') continue
    count.results++
    if (task.reference !== null) count.verified++
    if (task.outcome.contested) count.contested++
    if (task.outcome.own) count.own++
    if (task.review.isRecomputed && isRepeated(task)) count.recomputed++
  }
  const { results, verified, contested, recomputed } = count
  // Two bounds hold together only if each leaves half of the risk to the other.
  const alpha = own.results > 0 && others.results > 0 ? ALPHA / 2 : ALPHA
  const escaping =
    boundEscapingResults(others, exposureToAudits(state, others), alpha) +
    boundEscapingResults(own, exposureToOwnAudits(state, own), alpha)
  const faultyHosts = [...new Set(state.accusations.flatMap(({ node }) => state.nodes[node]?.host ?? []))]
  return {
    results,
    audited: countAudits(others) + countAudits(own),
    lies: state.accusations.length,
    recomputed,
    corrected,
    wrongAtMost: Math.min(results - verified, escaping + contested),
    refereed: state.referee.computed + (state.referee.failures ?? 0),
    refereeBudget: refereeBudget(state),
    ...(count.own > 0 && { own: count.own }),
    ...(faultyHosts.length > 0 && { faultyHosts }),
  }
}

function createSample(): AuditSample {
  const audits = { byReferee: 0, byVolunteer: 0, spotChecked: 0, failed: 0 }
  return { results: 0, ...audits, missedAudits: 0, missedSpotChecks: 0, uncompared: 0, unreplicated: 0 }
}

function addToSample(sample: AuditSample, task: TaskRecord): void {
  const { review, reference } = task
  if (review.hasFailedAudit) sample.failed++
  if (task.status !== 'accepted') return
  sample.results++
  if (review.audit === 'volunteer' && task.outcome.own) sample.uncompared++
  if (task.soleLease !== null) sample.unreplicated++
  if (review.audit === 'referee' && reference !== null) sample.byReferee++
  else if (review.audit === 'volunteer' && isRepeated(task) && !task.outcome.own) sample.byVolunteer++
  else if (review.isSpotChecked) sample.spotChecked++
  if (reference === null && review.audit === 'volunteer') sample.missedAudits += countMissedDraws(task)
  else if (reference === null && review.isSpotChecked) sample.missedSpotChecks += countMissedDraws(task)
}

function isRepeated({ reference, witnesses }: AcceptedTask): boolean {
  return reference !== null || witnesses.some(({ isAuditor }) => isAuditor)
}

function countAudits({ byReferee, byVolunteer, spotChecked }: AuditSample): number {
  return byReferee + byVolunteer + spotChecked
}

/** The probability that audits detect a wrong result of volunteers who may collude. */
function exposureToAudits({ referee }: CoordinatorState, sample: AuditSample): number {
  const { results, byReferee, byVolunteer, spotChecked, missedAudits, missedSpotChecks } = sample
  // A liar can avoid all spot checks but those at the lowest rate.
  const lowest = Math.min(1, results / SPOT_CHECK_RATE_DENOMINATOR / Math.max(1, spotChecked))
  // Audits of replicated results cannot expose a node that lies only when it works alone.
  const audits = sample.unreplicated > 0 ? 0 : byVolunteer - missedAudits
  const unforeseen = Math.max(0, audits + lowest * (spotChecked - missedSpotChecks))
  // Colluders may have lied only while the referee was busy, when a volunteer audited in its place.
  const refereeWeight = referee.hasDelegatedAudit ? HONEST_SHARE : 1
  // The referee's first audit may not have been drawn at random.
  return (refereeWeight * Math.max(0, byReferee - 1) + HONEST_SHARE * unforeseen) / Math.max(1, results)
}

/** The same for own nodes. No auditor knows what a faulty machine answered, so every audit counts in full. */
function exposureToOwnAudits({ nodes }: CoordinatorState, sample: AuditSample): number {
  // Which audits found the referee busy is not random, so only the sample that it always takes counts then.
  const limit =
    sample.uncompared > 0 || Object.values(nodes).some(hasRelaxedAudits) ? 1 / RELAXED_AUDIT_INTERVAL : 1
  return Math.min(limit, countAudits(sample) / Math.max(1, sample.results))
}

/**
 * How many audits the task's missed draws cancel. Half of all draws reach an honest node, but every missed draw may have been
 * one of those. Two suffice, because they already assume that the first draw was honest and that a colluder answered instead.
 */
function countMissedDraws({ attempts: { missedDraws = 0, failedDraws = 0 } }: TaskRecord): number {
  return Math.min(2, missedDraws + failedDraws)
}

/**
 * The largest number n of undetected wrong results for which audits would detect at most `failed` others with a probability
 * of at least `alpha`. With nothing detected, that probability is (1 - exposure)^n.
 * @param exposure the probability that audits detect a wrong result
 */
function boundEscapingResults({ failed, results }: AuditSample, exposure: number, alpha: number): number {
  let [low, high] = [0, results]
  while (low < high) {
    const middle = Math.ceil((low + high) / 2)
    if (binomialCdf(failed, middle + failed, exposure) >= alpha) low = middle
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

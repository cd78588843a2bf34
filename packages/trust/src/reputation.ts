import { betaQuantile } from './beta.ts'
import { createEmptyEvidence, type Evidence, type GoodBadTally, REPUTATION_CRITERIA } from './evidence.ts'

/** The weight of each criterion. They sum to 1. */
const WEIGHTS = { completion: 0.4, accuracy: 0.3, uptime: 0.2, participation: 0.1 }
/** One minus the confidence level of 95 %. */
const ALPHA = 0.05

/**
 * Lower confidence bound of a success rate: the 5 % quantile of Beta(1 + good, 1 + bad). It is 0.05 without
 * evidence, so a new identity gains nothing.
 */
export function successRateLowerBound({ good, bad }: GoodBadTally): number {
  return betaQuantile(ALPHA, 1 + good, 1 + bad)
}

/** Reputation from 0 to 1. The caller decays the evidence first. */
export function reputationOf(evidence: Evidence): number {
  return REPUTATION_CRITERIA.reduce(
    (sum, criterion) => sum + WEIGHTS[criterion] * successRateLowerBound(evidence[criterion]),
    0,
  )
}

const INITIAL_REPUTATION = reputationOf(createEmptyEvidence(0))

/**
 * Returns `reputation`, or 0 if it is no higher than the reputation of a node without any results. The result is compared with a
 * campaign's minimum reputation, so that any positive minimum excludes new nodes.
 */
export function reputationAboveNewcomerLevel(reputation: number): number {
  return reputation > INITIAL_REPUTATION ? reputation : 0
}

/** Quantile of the normal distribution for a two-sided confidence of 95 %. */
const Z = 1.96

/**
 * Reputation from lifetime totals, which do not fade: the lower bound of the Wilson score interval for the share of right
 * results. No observations give 0; ten of ten give 0.72.
 * E. B. Wilson, "Probable Inference, the Law of Succession, and Statistical Inference", 1927.
 */
export function wilsonLowerBound(agreed: number, decided: number): number {
  if (decided === 0) return 0
  const share = agreed / decided
  const z2 = (Z * Z) / decided
  const margin = Z * Math.sqrt((share * (1 - share) + z2 / 4) / decided)
  return Math.max(0, (share + z2 / 2 - margin) / (1 + z2))
}

/** The reputation that a node needs before it computes a task of each kind without a second replica. */
export const REPUTATION_FLOORS = {
  'data-processing': 0.5,
  'ml-training': 0.7,
  'scientific-compute': 0.9,
} as const

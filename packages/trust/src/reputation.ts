import { betaQuantile } from './beta.ts'
import { CRITERIA, type Criterion, type Evidence, type Tally } from './evidence.ts'

/** The weight of each criterion. They sum to 1. */
const WEIGHTS: Readonly<Record<Criterion, number>> = {
  completion: 0.4,
  accuracy: 0.3,
  uptime: 0.2,
  participation: 0.1,
}
/** One minus the confidence level of 95 %. */
const ALPHA = 0.05

/**
 * Lower confidence bound of a success rate: the 5 % quantile of Beta(1 + good, 1 + bad). It is 0.05 without
 * evidence, so a new identity gains nothing.
 */
export function successRateLowerBound({ good, bad }: Tally): number {
  return betaQuantile(ALPHA, 1 + good, 1 + bad)
}

/** Reputation from 0 to 1. The caller decays the evidence first. */
export function reputationOf(evidence: Evidence): number {
  return CRITERIA.reduce(
    (sum, criterion) => sum + WEIGHTS[criterion] * successRateLowerBound(evidence[criterion]),
    0,
  )
}

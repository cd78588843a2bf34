import type { RiskTier } from './records.ts'

/** The lowest anomaly score that puts an agent in risk tier 2. */
export const TIER_2_THRESHOLD = 0.5
export const TIER_3_THRESHOLD = 0.8

export function riskTierForScore(score: number): RiskTier {
  if (score >= TIER_3_THRESHOLD) return 3
  return score > TIER_2_THRESHOLD ? 2 : 1
}

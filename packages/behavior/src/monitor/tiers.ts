import type { Tier } from './records.ts'

/** Score thresholds for tiers 2 and 3. */
export const ODD_THRESHOLD = 0.5
export const ANOMALOUS_THRESHOLD = 0.8

export function behaviorTier(score: number): Tier {
  if (score >= ANOMALOUS_THRESHOLD) return 3
  return score > ODD_THRESHOLD ? 2 : 1
}

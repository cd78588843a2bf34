import type { Tier } from './records.ts'

/** Anomaly scores from which an agent is in risk tier 2 and in tier 3. */
export const ODD_THRESHOLD = 0.5
export const ANOMALOUS_THRESHOLD = 0.8

export function behaviorTier(score: number): Tier {
  if (score >= ANOMALOUS_THRESHOLD) return 3
  return score > ODD_THRESHOLD ? 2 : 1
}

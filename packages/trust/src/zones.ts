import type { Milliseconds, Timestamp } from '@askee/core'
import { MINUTE } from '@askee/core/units'
import { betaCdf } from './beta.ts'
import { EVIDENCE_HALF_LIFE, type GoodBadTally } from './evidence.ts'

/**
 * The trust zones that a node can be in.
 * - `trusted`: has a long record of right results
 * - `monitored`: gets work; newcomers start here
 * - `quarantined`: gets no new work for a while, usually because of a wrong result
 * - `isolated`: gets no new work because a publicly verifiable proof shows that it misbehaved
 */
export const TRUST_ZONES = ['trusted', 'monitored', 'quarantined', 'isolated'] as const
export type Zone = (typeof TRUST_ZONES)[number]

/** Tolerated rate of wrong results. Honest machines produce them only through hardware faults. */
export const TOLERATED_ERROR_RATE = 0.1
const QUARANTINE_THRESHOLD = 0.95
const MONITOR_THRESHOLD = 0.8
const TRUST_THRESHOLD = 0.3

/**
 * Probability that a node's true rate of wrong results exceeds the rate `tolerated`. The probability is 0.9 for a node without
 * results, below 0.3 after eleven right results, and 0.99 after one wrong result.
 */
export function anomalyScore({ good, bad }: GoodBadTally, tolerated = TOLERATED_ERROR_RATE): number {
  return 1 - betaCdf(tolerated, 1 + bad, 1 + good)
}

/**
 * Returns a node's next zone for its anomaly score. A score between `TRUST_THRESHOLD` and `MONITOR_THRESHOLD` leaves the zone
 * unchanged. An isolated node stays isolated.
 */
export function nextZone(zone: Zone, anomaly: number): Zone {
  if (zone === 'isolated') return zone
  if (anomaly > QUARANTINE_THRESHOLD) return 'quarantined'
  if (anomaly > MONITOR_THRESHOLD) return 'monitored'
  if (anomaly < TRUST_THRESHOLD) return 'trusted'
  return zone
}

/**
 * A quarantine ends when the node's count of wrong results has decayed to this value. At this count, the anomaly score equals
 * `QUARANTINE_THRESHOLD`.
 */
const RELEASE_WEIGHT = Math.log(1 - QUARANTINE_THRESHOLD) / Math.log(TOLERATED_ERROR_RATE) - 1

/** The quarantine duration for a time-decayed count of wrong results, rounded up to minutes. A count of 1 gives a week. */
export function quarantineDuration(bad: number): Milliseconds {
  return Math.ceil((EVIDENCE_HALF_LIFE * Math.log2(bad / RELEASE_WEIGHT)) / MINUTE) * MINUTE
}

/**
 * How long a proof of misbehavior isolates a node. Isolation is not permanent, because a broken machine can be repaired and a
 * liar can take a new identity anyway.
 */
export const ISOLATION_PERIOD: Milliseconds = 28 * 24 * 3_600_000

export function isolatedUntil(provenAt: Timestamp): Timestamp {
  return provenAt + ISOLATION_PERIOD
}

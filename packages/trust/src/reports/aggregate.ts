import type { NodeId, Timestamp } from '@askee/core'
import { lowerMedianInPlace } from '../committees.ts'
import { buildEvidence, createEmptyEvidence, decayEvidence, type Evidence } from '../evidence.ts'
import type { Report } from './report.ts'

/** Reports are ignored unless at least this many observers have published one. Among two observers, one liar would be half. */
const MIN_OBSERVERS = 3
/** Reported evidence counts as at most this many direct observations. */
export const MAX_REPORTED_WEIGHT = 5

/**
 * Aggregates reports about a node. Each count is the median over all observers, including those that never saw the node, so a
 * minority of false reports can neither raise nor lower the node's rating.
 * @param reports one from each trusted observer
 * @param quorum the minimum number of observers
 */
export function aggregateReports(
  node: NodeId,
  reports: readonly Report[],
  now: Timestamp,
  quorum = MIN_OBSERVERS,
): Evidence {
  const observers = reports.filter(({ observer }) => observer !== node)
  const none = createEmptyEvidence(now)
  const saw = observers.filter(({ nodes }) => nodes.has(node)).length
  // If half of the observers saw nothing, the median is zero.
  if (observers.length < quorum || 2 * saw <= observers.length) return none
  const seen = observers.map(({ nodes }) => {
    const evidence = nodes.get(node)
    return evidence === undefined ? none : decayEvidence(evidence, now)
  })
  const values = new Float64Array(seen.length)
  const median = (of: (evidence: Evidence) => number): number => {
    seen.forEach((evidence, index) => {
      values[index] = of(evidence)
    })
    return Math.min(MAX_REPORTED_WEIGHT, lowerMedianInPlace(values))
  }
  return buildEvidence(now, (criterion) => ({
    good: median((one) => one[criterion].good),
    bad: median((one) => one[criterion].bad),
  }))
}

/** The current reports, grouped by why their observers are believed. */
export interface Committees {
  /** The user or the fleet chose these observers, so one is enough. */
  readonly followed: readonly Report[]
  /** These observers earned trust with right results, as an attacker can too. */
  readonly trusted: readonly Report[]
}

/**
 * Aggregates in two levels: the median within each committee, and then the committee that saw more right results. However many
 * observers join one committee, they cannot outvote the other. The cost is linear in the number of observers.
 */
export function aggregateCommittees(node: NodeId, committees: Committees, now: Timestamp): Evidence {
  const followed = aggregateReports(node, committees.followed, now, 1)
  const trusted = aggregateReports(node, committees.trusted, now)
  return followed.accuracy.good > trusted.accuracy.good ? followed : trusted
}

/** Adds reported evidence to this node's own. */
export function combineEvidence(own: Evidence, reported: Evidence): Evidence {
  return buildEvidence(own.at, (criterion) => ({
    good: own[criterion].good + reported[criterion].good,
    bad: own[criterion].bad + reported[criterion].bad,
  }))
}

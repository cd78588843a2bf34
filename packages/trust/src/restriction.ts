import type { Timestamp } from '@askee/core'
import type { Observation } from './evidence.ts'
import type { KnownNode } from './node-table.ts'
import { awaitsAudits, REQUIRED_AUDITS } from './probation.ts'
import { liftImpostorQuarantine, mayWork, resetAccuracy, type TrustState } from './trust-state.ts'

/** How many checked results end the probation after a repair. A newcomer needs as many to become trusted. */
const AUDITS_AFTER_REPAIR = 11

/** Why a requester does not rely on a node, and until when. */
export interface Restriction {
  /**
   * - `quarantined`: it gave a wrong result
   * - `isolated`: a proof convicted it
   * - `suspected`: an impostor alarm or its behavior
   * - `reported`: a followed requester's notice
   * - `probation`: it gets work, but each of its results is checked
   */
  readonly status: 'quarantined' | 'isolated' | 'suspected' | 'reported' | 'probation'
  readonly until: Timestamp | null
}

/** @param own the state that the node's own results have earned, advanced to `now` */
export function restrictionOf(own: TrustState, now: Timestamp): Restriction | undefined {
  const { zone, until, probation, auditsLeft } = own
  if (zone === 'isolated') return { status: zone, until }
  if (zone === 'quarantined')
    return { status: mayWork(liftImpostorQuarantine(own, own.evidence.at)) ? 'suspected' : zone, until }
  if (awaitsAudits(own, now)) return { status: 'reported', until: probation?.until ?? null }
  return auditsLeft ? { status: 'probation', until: null } : undefined
}

/** Ends an exclusion early. After a wrong result, here or elsewhere, the node is on probation. */
export function endExclusion(own: TrustState, now: Timestamp): TrustState {
  const isOnlySuspected = restrictionOf(own, now)?.status === 'suspected'
  const lifted = isOnlySuspected ? liftImpostorQuarantine(own, now) : resetAccuracy(own, now)
  return {
    ...lifted,
    releasedAt: now,
    probation: own.probation && { ...own.probation, passed: REQUIRED_AUDITS },
    auditsLeft: isOnlySuspected ? own.auditsLeft : AUDITS_AFTER_REPAIR,
  }
}

/** Merges a node's record into that of its successor. The restrictions of both apply, so a move ends none. */
export function mergeRecords(from: KnownNode, to: KnownNode): KnownNode {
  const [a, b] = [from.standing, to.standing]
  const { standing, word } = (b.until ?? 0) > (a.until ?? 0) ? to : from
  // As on one node, the successor's wrong results cancel all earlier right ones.
  const [old, recent] = [a.evidence.accuracy, b.evidence.accuracy]
  const accuracy = { good: recent.good + (recent.bad > 0 ? 0 : old.good), bad: old.bad + recent.bad }
  const counts = { ...from.counts }
  for (const [seen, count] of Object.entries(to.counts) as [Observation, number][])
    counts[seen] = (counts[seen] ?? 0) + count
  const merged = {
    evidence: { ...a.evidence, accuracy },
    successor: undefined,
    probation: (b.probation?.until ?? 0) > (a.probation?.until ?? 0) ? b.probation : a.probation,
    demotedUntil: Math.max(a.demotedUntil ?? 0, b.demotedUntil ?? 0) || undefined,
    auditsLeft: Math.max(a.auditsLeft ?? 0, b.auditsLeft ?? 0) || undefined,
  }
  return { node: to.node, standing: { ...standing, ...merged }, counts, word }
}

import type { NodeId, Timestamp } from '@askee/core'
import { mayWork, type Probation, type TrustState } from './trust-state.ts'

/** How many audits end the quarantine that a followed requester's notice caused. */
export const REQUIRED_AUDITS = 3

/** The part of a followed requester's notice that concerns one node. */
export interface BindingNotice {
  readonly issuer: NodeId
  readonly at: Timestamp
  readonly until: Timestamp
}

/** Merges a notice into a node's probation. Only a newer notice requires new audits, so a replayed one changes nothing. */
export function mergeProbation(before: Probation | undefined, notice: BindingNotice): Probation {
  if (before === undefined) return { ...notice, passed: 0 }
  if (notice.at <= before.at && notice.until <= before.until) return before
  const { issuer, until } = notice.until > before.until ? notice : before
  const passed = notice.at > before.at ? 0 : before.passed
  return { issuer, until, at: Math.max(before.at, notice.at), passed }
}

/** Whether only a notice excludes the node, so that audits can readmit it. */
export function awaitsAudits(own: TrustState, now: Timestamp): boolean {
  const { probation } = own
  return (
    probation !== undefined && now < probation.until && probation.passed < REQUIRED_AUDITS && mayWork(own)
  )
}

/**
 * Returns the state that applies to a node, given the state that its own results have earned. A notice and a high behavior
 * score only lower the zone for a time. They never change the evidence.
 */
export function applyRestrictions(own: TrustState, now: Timestamp): TrustState {
  const { probation, demotedUntil = 0 } = own
  if (probation !== undefined && awaitsAudits(own, now))
    return { ...own, zone: 'quarantined', since: probation.at, until: probation.until }
  const isDemoted = Boolean(own.auditsLeft) || now < Math.max(demotedUntil, probation?.until ?? 0)
  return isDemoted && own.zone === 'trusted' ? { ...own, zone: 'monitored' } : own
}

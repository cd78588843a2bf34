import type { StateReasonView } from '@askee/client'
import type { Standing } from '@askee/compute'
import type { ConsentEntry } from '@askee/consent'
import type { NodeId } from '@askee/core'
import type { ReportedReason } from '@askee/governor'

/** Creates an informational report that tells the user why the machine is idle. It does not itself block work. */
export function createIdleReason(code: string): ReportedReason {
  return { code, until: null, measured: null, threshold: null, action: 'wait' }
}

/** Explains why this node has no live consent. Returns an empty list if a consent is live. */
export function explainMissingConsent(entries: readonly ConsentEntry[], now: number): ReportedReason[] {
  if (entries.some(({ live }) => live)) return []
  if (entries.some(({ phase }) => phase === 'suspended')) return [createIdleReason('consent/suspended')]
  const ends = entries.flatMap(({ phase, claims, changed }) =>
    claims === null ? [] : [{ phase, at: phase === 'revoked' ? changed : claims.expires }],
  )
  const last = ends.sort((a, b) => a.at - b.at).at(-1)
  const hasExpired =
    last !== undefined && last.phase !== 'revoked' && (last.phase === 'expired' || last.at <= now)
  return [createIdleReason(hasExpired ? 'consent/expired' : 'consent/none')]
}

/**
 * Adds this machine's standing with each project that restricts it. Unlike other reasons for having no task, a standing is shown
 * in every state, because users look at their computer only while they use it.
 */
export function addStandings(
  reasons: readonly StateReasonView[],
  entries: readonly ConsentEntry[],
  standingWith: (requester: NodeId) => Standing | undefined,
): StateReasonView[] {
  const names = new Map(
    entries.filter(({ live }) => live).map(({ manifest }) => [manifest.requester, manifest.name]),
  )
  const since = reasons[0]?.since ?? 0
  const standings = [...names].flatMap(([requester, project]): StateReasonView[] => {
    const { status = 'admitted', until = null } = standingWith(requester) ?? {}
    if (status === 'admitted') return []
    const action = status === 'probation' ? 'work' : 'wait'
    return [{ ...createIdleReason(`admission/${status}`), source: 'work', since, until, action, project }]
  })
  const refusals = standings.filter(({ action }) => action === 'wait')
  // A project that refuses this machine may well have work.
  const others = reasons.filter(({ code }) => code !== 'work/none' || refusals.length === 0)
  return [...others, ...refusals, ...standings.filter(({ action }) => action === 'work')]
}

/** The facts about requesters that explain why there is no work. */
export interface RequesterStatusSource {
  isConnected(requester: NodeId): boolean
  /** Whether only a limited relay leads to the requester, and no direct connection has resulted. */
  isBlocked?(requester: NodeId): boolean
  /** Whether the requester recently announced work that no consent covers. */
  hasUncovered(requester: NodeId): boolean
  reputation(requester: NodeId): number
}

/** Reports why the machine is idle although it has live consents. */
export function explainWhyNoTasks(
  entries: readonly ConsentEntry[],
  requesters: RequesterStatusSource,
): ReportedReason {
  const consents = entries
    .filter(({ live }) => live)
    .map(({ manifest: { requester }, terms }) => ({
      requester,
      reputation: requesters.reputation(requester),
      minimum: terms.permissions.tasks.minReputation,
    }))
  const usable = consents.filter(({ reputation, minimum }) => reputation >= minimum)
  const blocked = consents.find(({ requester }) => !usable.some((one) => one.requester === requester))
  if (blocked !== undefined && (usable.length === 0 || requesters.hasUncovered(blocked.requester))) {
    if (blocked.reputation < 0) return createIdleReason('work/requester-isolated')
    const measured = Math.floor(blocked.reputation * 100) / 100
    return { ...createIdleReason('work/reputation'), measured, threshold: blocked.minimum }
  }
  if (usable.some(({ requester }) => requesters.isBlocked?.(requester)))
    return createIdleReason('work/limited-relay')
  const connected = usable.filter(({ requester }) => requesters.isConnected(requester))
  if (connected.length === 0) return createIdleReason('work/requester-away')
  const isUncovered = connected.some(({ requester }) => requesters.hasUncovered(requester))
  return createIdleReason(isUncovered ? 'work/uncovered' : 'work/none')
}

import type { DamageView, ReasonCode, StateReasonView } from '@askee/client'
import { assertConsentCoversWork, type ConsentEntry, type WorkRequest } from '@askee/consent'
import type { AskeeError, Milliseconds, NodeId, Timestamp } from '@askee/core'
import type { ReportedReason } from '@askee/idle/governor'
import type { Standing } from '@askee/requester'
import type { WorkerStatus } from '@askee/worker'
import { RECURRENCE, type WorkProblem } from '../compute/problems.ts'

/** A task that has run for this long shows that its job's earlier problem has gone. */
const MIN_RUN_TIME: Milliseconds = 5000

/** Creates an informational report that tells the user why the machine is idle. It does not itself block work. */
export function createIdleReason<Code extends ReasonCode>(
  code: Code,
): Omit<ReportedReason, 'code'> & { readonly code: Code } {
  return { code, until: null, measured: null, threshold: null, action: 'wait' }
}

/** Explains why this node has no live consent. Returns an empty list if a consent is live. */
export function explainMissingConsent(
  entries: readonly ConsentEntry[],
  now: number,
  isSuspected: (project: NodeId) => boolean = () => false,
): ReportedReason[] {
  if (entries.some(({ live }) => live)) return []
  if (entries.some(({ phase, manifest }) => phase === 'suspended' && isSuspected(manifest.requester)))
    return [createIdleReason('consent/impostor')]
  if (entries.some(({ phase }) => phase === 'suspended')) return [createIdleReason('consent/suspended')]
  const ends = entries.flatMap(({ phase, claims, changed }) =>
    claims === null ? [] : [{ phase, at: phase === 'revoked' ? changed : claims.expires }],
  )
  const last = ends.sort((a, b) => a.at - b.at).at(-1)
  const hasExpired =
    last !== undefined && last.phase !== 'revoked' && (last.phase === 'expired' || last.at <= now)
  return [createIdleReason(hasExpired ? 'consent/expired' : 'consent/none')]
}

/** Whether the owner has dealt with the restriction that a repair applied, so that its notice can go. */
export function isRepairSettled(
  { outcome, at }: DamageView,
  entries: readonly ConsentEntry[],
  isPaused: boolean,
): boolean {
  if (outcome === 'paused') return !isPaused
  return (
    outcome === 'consents-suspended' &&
    entries.every(({ phase }) => phase !== 'suspended') &&
    entries.some(({ tokens, changed }) => tokens.length > 0 && changed > at)
  )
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
  // If every project refuses it, the rules are not what keeps it from working.
  const firstRule = refusals.length === names.size ? others.findIndex(({ source }) => source === 'rules') : -1
  return [
    ...others.toSpliced(firstRule < 0 ? others.length : firstRule, 0, ...refusals),
    ...standings.filter(({ action }) => action === 'work'),
  ]
}

interface ProblemContext {
  readonly entries: readonly ConsentEntry[]
  readonly leases: WorkerStatus['leases']
  readonly standingWith: (requester: NodeId) => Standing | undefined
  readonly now: Timestamp
}

function isRefusal(standing: Standing | undefined): boolean {
  return standing !== undefined && standing.status !== 'admitted' && standing.status !== 'probation'
}

/**
 * Adds the latest cause of refused or failed tasks, in every state. While it recurs, it precedes the other reasons for having no
 * task, and replaces `work/none`.
 */
export function addProblem(
  reasons: readonly StateReasonView[],
  problems: readonly WorkProblem[],
  { entries, leases, standingWith, now }: ProblemContext,
): StateReasonView[] {
  const live = entries.filter(({ live }) => live)
  const hasStanding = reasons.some(({ code }) => code.startsWith('admission/'))
  const isCurrent = ({ requester, campaign, cause, at }: WorkProblem): boolean => {
    // The standing says more, and also when the exclusion has ended.
    if (cause === 'rejected' && hasStanding) return false
    // A project that stops admitting a machine also cuts its transfers short.
    if (cause === 'network' && requester !== undefined && isRefusal(standingWith(requester))) return false
    const own = live.filter(({ manifest }) => requester === undefined || manifest.requester === requester)
    if (own.length === 0 || (cause.startsWith('consent') && own.some(({ changed }) => changed > at)))
      return false
    return !leases.some(
      ({ state, since, ...lease }) =>
        lease.campaign === campaign && state === 'running' && since > at && now - since >= MIN_RUN_TIME,
    )
  }
  const problem = problems.find(isCurrent)
  if (problem === undefined) return [...reasons]
  const { cause, code, message, requester, since, at } = problem
  const consent = live.find(({ manifest }) => manifest.requester === requester)
  const reason: StateReasonView = {
    ...createIdleReason(`task/${cause}`),
    source: 'work',
    since,
    ...(consent && { project: consent.manifest.name }),
    error: { code, ...(message && { message }) },
  }
  if (now - at >= RECURRENCE) return [...reasons, reason]
  const others = reasons.filter(({ code }) => code !== 'work/none')
  const first = others.findIndex(({ code }) => code === 'work/transferring' || code === 'work/uncovered')
  return others.toSpliced(first < 0 ? others.length : first, 0, reason)
}

/** Adds to `work/uncovered` what the consent does not allow. */
export function addUncoveredCause(
  reason: StateReasonView,
  entries: readonly ConsentEntry[],
  uncoveredWork: (requester: NodeId) => WorkRequest | undefined,
): StateReasonView {
  if (reason.code !== 'work/uncovered') return reason
  for (const { live, claims, manifest } of entries.toSorted((a, b) => b.changed - a.changed)) {
    const work = live && uncoveredWork(manifest.requester)
    if (!work || claims === null) continue
    try {
      assertConsentCoversWork(claims, work)
    } catch (error) {
      const { code, message } = error as AskeeError
      return { ...reason, error: { code, message } }
    }
    const error =
      claims.permissions.resources.bandwidthMbpsMax === 0
        ? { code: 'consent/bandwidth', message: 'the consent allows no traffic' }
        : {
            code: 'consent/storage',
            message: 'the disk space that the consent allows is too small for a task',
          }
    return { ...reason, error }
  }
  return reason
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

import type { Timestamp } from '@askee/core'
import type {
  GovernorEffect,
  GovernorEvent,
  GovernorReason,
  GovernorState,
  ReasonSource,
  ReportedReason,
  UserOverride,
} from './state.ts'
import { computeVerdict, runAnywayExpiry } from './verdict.ts'

export interface GovernorStep {
  readonly state: GovernorState
  readonly effects: readonly GovernorEffect[]
}

/** The governor's state before it has received any report about consents, safety or rules. */
export function initialGovernorState(wish: UserOverride | null, now: Timestamp): GovernorState {
  const begin = { wish, reported: {}, running: 0, turned: now }
  return { ...begin, verdict: { ...computeVerdict(begin, now), since: wish?.since ?? now } }
}

/** The governor's pure transition function. */
export function stepGovernorState(state: GovernorState, event: GovernorEvent): GovernorStep {
  const { now } = event
  const wish = nextOverride(state.wish, event)
  const running = event.type === 'Run' ? event.running : state.running
  const changed = {
    wish,
    reported: event.type === 'Report' ? nextReports(state, event) : state.reported,
    running,
    turned: running > 0 === state.running > 0 ? state.turned : now,
  }
  const judged = computeVerdict(changed, now)
  const { verdict } = state
  const since = judged.state === verdict.state ? verdict.since : now
  const effects: GovernorEffect[] = []
  if (judged.admitted !== verdict.admitted) effects.push({ type: 'admit', work: judged.admitted })
  if (wish !== state.wish) effects.push({ type: 'remember', wish })
  if (!isSame({ ...judged, since }, verdict)) effects.push({ type: 'tell' })
  return { state: { ...changed, verdict: { ...judged, since } }, effects }
}

/** Returns the user's override after an event. A new override replaces the previous one. */
function nextOverride(override: UserOverride | null, event: GovernorEvent): UserOverride | null {
  const { now } = event
  if (event.type === 'Pause') return { type: 'pause', since: now, until: event.until }
  if (event.type === 'Finish') {
    const anyway = override === null ? null : runAnywayExpiry(override, now)
    return { type: 'finish', since: now, ...(anyway === null ? {} : { anyway }) }
  }
  if (event.type === 'RunAnyway') return { type: 'run', since: now, until: event.until }
  if (event.type === 'Resume') return null
  if (override === null || override.type === 'finish' || override.until === null) return override
  if (now >= override.until) return null
  // Setting the clock back must not extend the override.
  return now < override.since
    ? { ...override, since: now, until: now + override.until - override.since }
    : override
}

function nextReports(
  { reported }: GovernorState,
  { source, reasons, now }: GovernorEvent & { type: 'Report' },
): GovernorState['reported'] {
  const before = reported[source] ?? []
  return { ...reported, [source]: reasons.map((report) => toReason(report, source, before, now)) }
}

/** Converts a report to a reason. A reason that was already active keeps its start time. */
function toReason(
  report: ReportedReason,
  source: ReasonSource,
  before: readonly GovernorReason[],
  now: Timestamp,
): GovernorReason {
  const since = before.find(({ code }) => code === report.code)?.since ?? now
  return { ...report, source, since }
}

/** Compares plain data whose fields are in the same order. */
function isSame(a: object, b: object): boolean {
  return JSON.stringify(a) === JSON.stringify(b)
}

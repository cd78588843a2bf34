import type { Timestamp } from '@askee/core'
import { DAY } from '@askee/core/units'
import type { GovernorEffect, GovernorEvent, GovernorState, OverrideOptions, UserOverride } from './state.ts'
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
export function stepGovernorState(
  state: GovernorState,
  event: GovernorEvent,
  reached = event.now,
): GovernorStep {
  const { now } = event
  const wish = nextOverride(state.wish, event, reached)
  const running = event.type === 'Run' ? event.running : state.running
  const changed = {
    wish,
    reported: event.type === 'Report' ? nextReports(state, event) : state.reported,
    running,
    turned: running > 0 === state.running > 0 ? state.turned : now,
  }
  const before = state.verdict
  const computed = computeVerdict(changed, now)
  const verdict = { ...computed, since: computed.state === before.state ? before.since : now }
  const effects: GovernorEffect[] = []
  if (verdict.admitted !== before.admitted) effects.push({ type: 'admit', work: verdict.admitted })
  if (wish !== state.wish) effects.push({ type: 'remember', wish })
  // Both are plain data with their fields in the same order.
  if (JSON.stringify(verdict) !== JSON.stringify(before)) effects.push({ type: 'tell' })
  return { state: { ...changed, verdict }, effects }
}

/** Returns the user's override after an event. A new override replaces the previous one. */
function nextOverride(
  override: UserOverride | null,
  event: GovernorEvent,
  reached: number,
): UserOverride | null {
  const { now } = event
  if (event.type === 'Pause') return { type: 'pause', since: now, until: event.until }
  if (event.type === 'Finish') {
    if (override === null || override.type === 'pause') return { type: 'finish', since: now }
    const anyway = runAnywayExpiry(override, now)
    return { type: 'finish', since: now, ...(anyway === null ? {} : { anyway, ...storedOptions(override) }) }
  }
  if (event.type === 'RunAnyway')
    return { type: 'run', since: now, until: event.until, ...storedOptions(event) }
  if (event.type === 'Resume') return null
  if (override === null || override.type === 'finish' || override.until === null) return override
  // A pause from before an implausible jump of the clock lasts as long as it would have without the jump.
  if (override.type === 'pause' && Math.abs(reached - override.since) + DAY < Math.abs(now - override.since))
    return reached >= override.until ? null : override
  if (now >= override.until) return null
  // Setting the clock back must not extend the override.
  return now < override.since
    ? { ...override, since: now, until: now + override.until - override.since }
    : override
}

/** Omits the default. */
function storedOptions({ keepTrafficRules }: OverrideOptions): OverrideOptions {
  return keepTrafficRules ? { keepTrafficRules } : {}
}

function nextReports(
  { reported }: GovernorState,
  { source, reasons, now }: GovernorEvent & { type: 'Report' },
): GovernorState['reported'] {
  // A reason that was already active keeps its start time.
  const sinceOf = (code: string) => reported[source]?.find((one) => one.code === code)?.since ?? now
  return {
    ...reported,
    [source]: reasons.map((report) => ({ ...report, source, since: sinceOf(report.code) })),
  }
}

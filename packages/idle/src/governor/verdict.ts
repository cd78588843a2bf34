import type { Timestamp } from '@askee/core'
import { appliesDuringOverride } from './rules/override.ts'
import {
  type GovernorReason,
  type GovernorState,
  type GovernorVerdict,
  REASON_SOURCES,
  type ReasonSource,
  type UserOverride,
  type WorkPermissionLevel,
} from './state.ts'

/** Maps the source of the highest-ranking reason that blocks work to the machine's overall state. */
const STATE_BY_SOURCE: Readonly<Record<ReasonSource, GovernorVerdict['state']>> = {
  consent: 'unused',
  stop: 'paused',
  person: 'paused',
  safety: 'waiting',
  rules: 'waiting',
  work: 'waiting',
}

/** Maps each action that a reason can demand to the work that may still run, strictest action first. */
const ADMITTED_BY_ACTION: readonly (readonly [GovernorReason['action'], WorkPermissionLevel])[] = [
  ['stop', 'nothing'],
  ['freeze', 'frozen'],
  ['finish', 'begun'],
]

/** Computes the verdict from the user's override, the reports and the time. */
export function computeVerdict(
  state: Omit<GovernorState, 'verdict'>,
  now: Timestamp,
): Omit<GovernorVerdict, 'since'> {
  const { running } = state
  const reasons = reasonsOf(state, now)
  const acts = reasons.map(({ action }) => action)
  const [first] = reasons
  return {
    state: nameOf(first, running),
    until: first.action !== 'work' && STATE_BY_SOURCE[first.source] === 'paused' ? first.until : null,
    next: nextStart(reasons),
    reasons,
    admitted: ADMITTED_BY_ACTION.find(([action]) => acts.includes(action))?.[1] ?? 'all',
  }
}

/**
 * Returns the reasons that block work, in order of precedence, followed by any run-anyway override. If nothing blocks
 * work, returns the reasons for working.
 */
function reasonsOf(state: Omit<GovernorState, 'verdict'>, now: Timestamp): GovernorVerdict['reasons'] {
  const { reported, running, wish } = state
  const isOverridden = wish !== null && wish.type !== 'pause' && runAnywayExpiry(wish, now) !== null
  const all = REASON_SOURCES.flatMap((source) => {
    if (source === 'person') return overrideReasons(state, now)
    const reasons = reported[source] ?? []
    return source === 'rules' && isOverridden
      ? reasons.filter((one) => appliesDuringOverride(one, wish))
      : reasons
  }).filter(({ until, action }) => (until === null || now < until) && (action !== 'wait' || running === 0))
  const approvals = all.filter(({ action }) => action === 'work')
  const objections = all.filter(({ action }) => action !== 'work')
  // While something else blocks work, it is unknown whether work would be available.
  const others = objections.filter(({ source }) => source !== 'work')
  const [first, ...more] = others.length > 0 ? others : objections
  if (first !== undefined) return [first, ...more, ...approvals.filter(({ source }) => source === 'person')]
  const [reason = defaultReason(state), ...rest] = approvals
  return [reason, ...rest]
}

/** The reason to show when no source reports one. */
function defaultReason({ running, turned }: Pick<GovernorState, 'running' | 'turned'>): GovernorReason {
  const none = { source: 'work', since: turned, until: null, measured: null, threshold: null } as const
  return running > 0
    ? { ...none, code: 'work/running', action: 'work' }
    : { ...none, code: 'work/none', action: 'wait' }
}

/** When the run-anyway override ends; null if none is active. */
export function runAnywayExpiry(override: UserOverride, now: Timestamp): Timestamp | null {
  if (override.type === 'pause') return null
  const until = override.type === 'run' ? override.until : override.anyway
  return until !== undefined && override.since <= now && now < until ? until : null
}

function overrideReasons(
  { wish, running }: Pick<GovernorState, 'wish' | 'running'>,
  now: Timestamp,
): readonly GovernorReason[] {
  if (wish === null) return []
  const none = { source: 'person', since: wish.since, until: null, measured: null, threshold: null } as const
  const runAnyway = { ...none, code: 'person/run-anyway', action: 'work' } as const
  if (wish.type === 'pause') return [{ ...none, code: 'person/paused', until: wish.until, action: 'stop' }]
  if (wish.type === 'run') return [{ ...runAnyway, until: wish.until }]
  if (running === 0) return [{ ...none, code: 'person/finished', action: 'finish' }]
  const until = runAnywayExpiry(wish, now)
  const finishing = { ...none, code: 'person/finishing', action: 'finish' } as const
  return until === null ? [finishing] : [finishing, { ...runAnyway, until }]
}

function nameOf({ action, source }: GovernorReason, running: number): GovernorVerdict['state'] {
  if (action === 'work') return running > 0 ? 'working' : 'waiting'
  return action === 'finish' && running > 0 ? 'finishing' : STATE_BY_SOURCE[source]
}

/** When work can start again: the latest expiry of the blocking reasons, or null if any of them has no expiry. */
function nextStart(reasons: readonly GovernorReason[]): Timestamp | null {
  const ends = reasons.filter(({ action }) => action !== 'work').map(({ until }) => until)
  return ends.length === 0 || ends.includes(null) ? null : Math.max(...(ends as number[]))
}

import type { Milliseconds, Timestamp } from '@askee/core'
import type { MachineActivitySignals } from '@askee/profile'
import { isWithinHours, nextWorkingHoursBoundary } from './rules/hours.ts'
import type { Rules } from './rules/rules.ts'
import type { ReportedReason } from './state.ts'

const MINUTE: Milliseconds = 60_000
/** How long tasks stay frozen before they are stopped, which frees their memory. */
const MAX_FREEZE_MS = 10 * MINUTE
/**
 * How long a signal that crossed its threshold must be back in the allowed range, by at least `HYSTERESIS_MARGIN`, before work
 * resumes.
 */
const HYSTERESIS_MS = MINUTE
const HYSTERESIS_MARGIN = 5
/** How long tasks stay frozen after each keyboard or mouse input, if the rules allow work while the user is present. */
const INPUT_FREEZE_MS: Milliseconds = 3000

type Measure = number | string

/** A comparison of one signal with its threshold in the rules. */
interface Condition {
  readonly code: string
  readonly source: 'safety' | 'rules'
  /**
   * Returns the measured value if it violates the threshold, `fine` if it does not, or null if the value is unknown.
   * @param isActive whether this condition already blocks work, in which case the hysteresis margin applies
   */
  violation(signals: MachineActivitySignals, rules: Rules, isActive: boolean): Measure | 'fine' | null
  limit(rules: Rules): Measure | null
  /** How long the condition stays active after the last violation. */
  holdTime(rules: Rules): Milliseconds
}

function above(
  key: 'processor' | 'network' | 'memory' | 'temperature',
  clearBy: number,
): Pick<Condition, 'violation' | 'limit'> {
  return {
    violation(signals, rules, isActive) {
      const [value, limit] = [signals[key], rules[key]]
      if (limit === null) return 'fine'
      if (value === null) return null
      return value >= limit - (isActive ? clearBy : 0) ? value : 'fine'
    },
    limit: (rules) => rules[key],
  }
}

const CONDITIONS: readonly Condition[] = [
  {
    code: 'safety/hot',
    source: 'safety',
    ...above('temperature', HYSTERESIS_MARGIN),
    holdTime: () => HYSTERESIS_MS,
  },
  {
    code: 'rules/program',
    source: 'rules',
    violation: ({ programs }, rules) =>
      rules.programs.length === 0 ? 'fine' : programs === null ? null : (programs[0] ?? 'fine'),
    limit: () => null,
    holdTime: () => HYSTERESIS_MS,
  },
  {
    code: 'rules/battery-low',
    source: 'rules',
    violation({ battery }, { battery: limit }, isActive) {
      if (limit === null || battery === 'mains') return 'fine'
      if (battery === null) return null
      return battery < limit + (isActive ? HYSTERESIS_MARGIN : 0) ? battery : 'fine'
    },
    limit: ({ battery }) => battery,
    holdTime: () => HYSTERESIS_MS,
  },
  {
    code: 'rules/metered',
    source: 'rules',
    violation: ({ metered }, rules) =>
      rules.metered === 'work' ? 'fine' : metered === null ? null : metered ? 'metered' : 'fine',
    limit: () => null,
    holdTime: () => HYSTERESIS_MS,
  },
  {
    code: 'rules/processor-busy',
    source: 'rules',
    ...above('processor', 0),
    holdTime: ({ processorFor }) => Math.max(HYSTERESIS_MS, processorFor * MINUTE),
  },
  {
    code: 'rules/network-busy',
    source: 'rules',
    ...above('network', 0),
    holdTime: ({ networkFor }) => Math.max(HYSTERESIS_MS, networkFor * MINUTE),
  },
  {
    code: 'rules/memory-full',
    source: 'rules',
    ...above('memory', HYSTERESIS_MARGIN),
    holdTime: () => HYSTERESIS_MS,
  },
]

/** The latest signals, and the history needed to evaluate the rules. */
export interface ObservedSignals {
  readonly signals: MachineActivitySignals
  /**
   * The conditions that currently block work, by reason code. Each has the times of its first and latest violation, and the
   * value that was measured at the latest one.
   */
  readonly held: Readonly<Record<string, { since: Timestamp; last: Timestamp; measured: Measure }>>
  /** When the user's current period of activity began; null while the user is away. */
  readonly here: Timestamp | null
}

/**
 * Updates the observed signals with a new reading.
 * @param before undefined for the first reading
 */
export function observeSignals(
  before: ObservedSignals | undefined,
  signals: MachineActivitySignals,
  rules: Rules,
): ObservedSignals {
  const now = signals.at
  const held: Record<string, ObservedSignals['held'][string]> = {}
  for (const condition of CONDITIONS) {
    const { code } = condition
    const earlier = before?.held[code]
    const isActive = earlier !== undefined && now < earlier.last + condition.holdTime(rules)
    const measured = condition.violation(signals, rules, isActive)
    if (measured !== null && measured !== 'fine') {
      held[code] = { since: isActive ? earlier.since : now, last: now, measured }
    } else if (isActive) held[code] = earlier
  }
  return { signals, held, here: isAway(signals, rules, now) ? null : (before?.here ?? now) }
}

/** The result of evaluating the rules: the reasons for or against work, and the percentage of all CPUs that tasks may use. */
export interface RuleEvaluation {
  readonly safety: readonly ReportedReason[]
  readonly rules: readonly ReportedReason[]
  readonly processor: number
}

export function evaluateRules(observed: ObservedSignals, rules: Rules, now: Timestamp): RuleEvaluation {
  const reports = CONDITIONS.flatMap((condition) => {
    const held = observed.held[condition.code]
    const until = (held?.last ?? 0) + condition.holdTime(rules)
    if (held === undefined || now >= until) return []
    const { code, source } = condition
    const { measured, since } = held
    const report: ReportedReason = {
      code,
      until,
      measured,
      threshold: condition.limit(rules),
      action: freezeOrStop(since, now),
    }
    return [{ source, report }]
  })
  const of = (source: Condition['source']): ReportedReason[] =>
    reports.filter((one) => one.source === source).map(({ report }) => report)
  return {
    safety: of('safety'),
    rules: [...hoursReports(rules, now), ...personReports(observed, rules, now), ...of('rules')],
    processor: isAway(observed.signals, rules, now) ? rules.away : rules.here,
  }
}

/** Returns `freeze`, or `stop` once tasks have been frozen for too long, because frozen tasks keep their memory. */
function freezeOrStop(since: Timestamp, now: Timestamp): 'freeze' | 'stop' {
  return now - since < MAX_FREEZE_MS ? 'freeze' : 'stop'
}

function hoursReports({ hours }: Rules, now: Timestamp): readonly ReportedReason[] {
  if (isWithinHours(hours, now)) return []
  const none = { measured: null, threshold: null } as const
  return [{ ...none, code: 'rules/hours', until: nextWorkingHoursBoundary(hours, now), action: 'stop' }]
}

function personReports(
  { signals, here }: ObservedSignals,
  rules: Rules,
  now: Timestamp,
): readonly ReportedReason[] {
  const { input } = signals
  const none = { until: null, measured: null, threshold: null } as const
  if (isAway(signals, rules, now)) {
    if (rules.away === 0) return [{ ...none, code: 'rules/only-while-here', action: 'stop' }]
    // An unattended machine needs no reason about its user.
    if (input === 'nobody') return []
    return [
      { ...none, code: 'rules/away', until: nextWorkingHoursBoundary(rules.hours, now), action: 'work' },
    ]
  }
  if (typeof input !== 'number') {
    const isAllowed = rules.here > 0
    return [
      { ...none, code: 'rules/input-unknown', action: isAllowed ? 'work' : freezeOrStop(here ?? now, now) },
    ]
  }
  if (rules.here > 0) {
    const until = input + INPUT_FREEZE_MS
    if (now < until) return [{ ...none, code: 'rules/touched', until, action: 'freeze' }]
    return [
      {
        ...none,
        code: 'rules/beside-you',
        until: nextWorkingHoursBoundary(rules.hours, now),
        action: 'work',
      },
    ]
  }
  return [
    {
      code: 'rules/user-active',
      until: input + rules.awayAfter * MINUTE,
      measured: Math.max(0, Math.floor((now - input) / MINUTE)),
      threshold: rules.awayAfter,
      action: freezeOrStop(here ?? now, now),
    },
  ]
}

/** Whether the user is away. If input cannot be observed, the user counts as present. */
function isAway({ input }: MachineActivitySignals, { awayAfter }: Rules, now: Timestamp): boolean {
  return input === 'nobody' || (input !== null && now >= input + awayAfter * MINUTE)
}

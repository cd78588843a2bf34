import type { Milliseconds, Timestamp } from '@askee/core'
import { MINUTE } from '@askee/core/units'
import { type MachineActivitySignals, unknownSignals } from '../profile/signals.ts'
import { isWithinHours, nextWorkingHoursBoundary } from './rules/hours.ts'
import { findReasonRule, type RuleReasonCode, type Rules, rulesSchema } from './rules/rules.ts'
import type { GovernorReasonCode, ReportedReason } from './state.ts'

/** How long tasks stay frozen before they are stopped, which frees their memory. */
const MAX_FREEZE_MS = 10 * MINUTE
/** How long a signal must be back in the allowed range, by at least `HYSTERESIS_MARGIN`, before work resumes. */
const HYSTERESIS_MS = MINUTE
const HYSTERESIS_MARGIN = 5
/** How long tasks stay frozen after each keyboard or mouse input, if the rules allow work while the user is present. */
const INPUT_FREEZE_MS: Milliseconds = 3000

type Measure = number | string

/** A comparison of one signal with its threshold in the rules. */
interface Condition {
  readonly code: RuleReasonCode
  /**
   * Returns the measured value if it violates the threshold, `fine` if it does not, or null if the value is unknown.
   * @param isActive whether this condition already blocks work, in which case the hysteresis margin applies
   */
  violation(signals: MachineActivitySignals, rules: Rules, isActive: boolean): Measure | 'fine' | null
  limit?(rules: Rules): Measure | null
  /** Minutes for which the condition stays active after the last violation, if that is longer than `HYSTERESIS_MS`. */
  holdMinutes?(rules: Rules): number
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
  { code: 'safety/hot', ...above('temperature', HYSTERESIS_MARGIN) },
  {
    code: 'rules/program',
    violation({ programs }, rules) {
      if (rules.programs.length === 0) return 'fine'
      return programs === null ? null : (programs[0] ?? 'fine')
    },
  },
  {
    code: 'rules/battery-low',
    violation({ battery }, { battery: limit }, isActive) {
      if (limit === null || battery === 'mains') return 'fine'
      if (battery === null) return null
      // A limit of 100 % means mains power only, even while the battery is still full.
      return limit === 100 || battery < limit + (isActive ? HYSTERESIS_MARGIN : 0) ? battery : 'fine'
    },
    limit: ({ battery }) => battery,
  },
  {
    code: 'rules/metered',
    violation({ metered }, rules) {
      if (rules.metered === 'work' || metered === false) return 'fine'
      return metered ? 'metered' : null
    },
  },
  { code: 'rules/processor-busy', ...above('processor', 0), holdMinutes: (rules) => rules.processorFor },
  { code: 'rules/network-busy', ...above('network', 0), holdMinutes: (rules) => rules.networkFor },
  { code: 'rules/memory-full', ...above('memory', HYSTERESIS_MARGIN) },
]

/** The rules that are on and depend on the signal of the same name. */
export function listMeasuredRules(rules: Rules): string[] {
  const dependent = CONDITIONS.filter(({ violation }) => violation(unknownSignals(0), rules, false) === null)
  return Object.keys(rulesSchema.shape).filter((key) =>
    dependent.some(({ code }) => findReasonRule(code)?.rule === key),
  )
}

function holdTime({ holdMinutes }: Condition, rules: Rules): Milliseconds {
  return Math.max(HYSTERESIS_MS, (holdMinutes?.(rules) ?? 0) * MINUTE)
}

/** The latest signals, and the history needed to evaluate the rules. */
export interface ObservedSignals {
  readonly signals: MachineActivitySignals
  /** The conditions that block work, by reason code: the times of the first and latest violation, and the latest value. */
  readonly held: Readonly<Record<string, { since: Timestamp; last: Timestamp; measured: Measure }>>
  /** When the user's current period of activity began; null while the user is away. */
  readonly here: Timestamp | null
}

/** Updates the observed signals with a new reading. `before` is undefined for the first reading. */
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
    const isActive = earlier !== undefined && now < earlier.last + holdTime(condition, rules)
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
  const reports = CONDITIONS.flatMap((condition): ReportedReason[] => {
    const { code } = condition
    const held = observed.held[code]
    const holdEnd = (held?.last ?? 0) + holdTime(condition, rules)
    if (held === undefined || now >= holdEnd) return []
    // The end is unknown while the latest reading still violates the rule.
    const until = held.last === observed.signals.at ? null : holdEnd
    const threshold = condition.limit?.(rules) ?? null
    return [{ code, until, measured: held.measured, threshold, action: freezeOrStop(held.since, now) }]
  })
  const from = (source: 'safety' | 'rules') => reports.filter(({ code }) => code.startsWith(source))
  return {
    safety: from('safety'),
    rules: [...hoursReports(rules, now), ...userReports(observed, rules, now), ...from('rules')],
    processor: isAway(observed.signals, rules, now) ? rules.away : rules.here,
  }
}

/** Returns `freeze`, or `stop` once tasks have been frozen for too long, because frozen tasks keep their memory. */
function freezeOrStop(since: Timestamp, now: Timestamp): 'freeze' | 'stop' {
  return now - since < MAX_FREEZE_MS ? 'freeze' : 'stop'
}

function unmeasured(
  code: GovernorReasonCode,
  action: ReportedReason['action'],
  until: Timestamp | null = null,
): ReportedReason {
  return { until, measured: null, threshold: null, code, action }
}

function hoursReports({ hours }: Rules, now: Timestamp): readonly ReportedReason[] {
  if (isWithinHours(hours, now)) return []
  const until = nextWorkingHoursBoundary(hours, now)
  return [{ measured: null, threshold: null, code: 'rules/hours', until, action: 'stop' }]
}

function userReports({ signals, here }: ObservedSignals, rules: Rules, now: Timestamp): ReportedReason[] {
  const { input } = signals
  const working = (code: GovernorReasonCode) => [
    unmeasured(code, 'work', nextWorkingHoursBoundary(rules.hours, now)),
  ]
  if (isAway(signals, rules, now)) {
    if (rules.away === 0) return [unmeasured('rules/only-while-here', 'stop')]
    // An unattended machine needs no reason about its user.
    return input === 'nobody' ? [] : working('rules/away')
  }
  const action = freezeOrStop(here ?? now, now)
  if (typeof input !== 'number') return [unmeasured('rules/input-unknown', rules.here > 0 ? 'work' : action)]
  if (rules.here > 0) {
    const until = input + INPUT_FREEZE_MS
    return now < until ? [unmeasured('rules/touched', 'freeze', until)] : working('rules/beside-you')
  }
  const until = input + rules.awayAfter * MINUTE
  const measured = Math.max(0, Math.floor((now - input) / MINUTE))
  return [{ code: 'rules/user-active', until, measured, threshold: rules.awayAfter, action }]
}

/** Whether the user is away. If input cannot be observed, the user counts as present. */
function isAway({ input }: MachineActivitySignals, { awayAfter }: Rules, now: Timestamp): boolean {
  return input === 'nobody' || (input !== null && now >= input + awayAfter * MINUTE)
}

import type { Milliseconds } from '@askee/core'
import { DAY, HOUR } from '@askee/core/units'
import {
  createGovernor,
  evaluateRules,
  type GovernorVerdict,
  type ObservedSignals,
  observeSignals,
} from '@askee/idle/governor'
import type { Rules } from '@askee/idle/governor/rules'
import { allowedWorkTime } from './expected.ts'
import { type DayScript, generateDayScript, OWNER_RULES, signalsAt, type TimeSpan } from './script.ts'

/** The interval at which signals are sampled, the same as in the agent. */
const SAMPLE_PERIOD: Milliseconds = 10_000
/** Tolerance in hours, because each start or stop of work may be one sample late. */
const TOLERANCE = 0.05

export interface DayInterval extends TimeSpan {
  readonly state: GovernorVerdict['state']
  /** The codes of the governor's reasons for this state, with the deciding reason first. */
  readonly reasons: readonly string[]
}

export interface DayReport {
  readonly scenario: 'day'
  readonly seed: number
  readonly computedHours: number
  readonly expectedHours: number
  readonly passed: boolean
  readonly intervals: readonly DayInterval[]
}

/** Runs the governor through a scripted day, and compares the hours of work with those that the rules allow. */
export function simulateDay(seed: number, rules: Rules = OWNER_RULES): DayReport {
  const day = generateDayScript(seed)
  const intervals = runGovernor(day, rules)
  const working = intervals.filter(({ state }) => state === 'working')
  const computed = working.reduce((sum, { from, to }) => sum + to - from, 0)
  const [computedHours, expectedHours] = [hours(computed), hours(allowedWorkTime(day, rules))]
  const passed = Math.abs(computedHours - expectedHours) <= TOLERANCE
  return { scenario: 'day', seed, computedHours, expectedHours, passed, intervals }
}

/** The governor's states over the day, assuming that work is always available. */
function runGovernor(day: DayScript, rules: Rules): readonly DayInterval[] {
  const intervals: DayInterval[] = []
  let now = day.midnight
  let running = 0
  let observed: ObservedSignals | undefined
  const governor = createGovernor({
    clock: { now: () => now, monotonic: () => now },
    memory: { read: () => null, write: () => undefined },
    admit(work) {
      if (work === 'all') running = 1
      if (work === 'nothing') running = 0
    },
  })
  for (; now < day.midnight + DAY; now += SAMPLE_PERIOD) {
    observed = observeSignals(observed, signalsAt(day, now), rules)
    const judged = evaluateRules(observed, rules, now)
    governor.report('safety', judged.safety)
    governor.report('rules', judged.rules)
    governor.run(running)
    const { state, reasons } = governor.verdict()
    const codes = reasons.map(({ code }) => code)
    const last = intervals.at(-1)
    if (last?.state === state && String(last.reasons) === String(codes)) {
      intervals[intervals.length - 1] = { ...last, to: now + SAMPLE_PERIOD }
    } else intervals.push({ from: now, to: now + SAMPLE_PERIOD, state, reasons: codes })
  }
  return intervals
}

function hours(time: Milliseconds): number {
  return Number((time / HOUR).toFixed(2))
}

import type { ForecastView, RulesView } from '@askee/client'
import type { Timestamp } from '@askee/core'
import { DAY, HOUR } from '@askee/core/units'
import {
  HISTORY_INTERVAL_MS,
  listMeasuredRules,
  type ReplayedHistoryInterval,
  replaySignalHistory,
  totalAllowedWorkTime,
} from '@askee/idle/governor'
import {
  findRuleWarnings,
  formatRulesFile,
  isWithinHours,
  type MinuteSpan,
  nextWorkingHoursBoundary,
  type Rules,
  readRuleSwitches,
} from '@askee/idle/governor/rules'
import type { MachineActivitySignals } from '@askee/idle/profile'

const WEEK = 7 * DAY
/** How much signal history is needed before the user is warned that the rules would have allowed no work. */
const MIN_HISTORY = DAY

/**
 * Describes the rules, and how much work they would have allowed in the last seven days.
 * @param past the recorded signals, oldest first
 * @param isMeasured whether the agent can measure the signal with this name
 */
export function toRulesView(
  rules: Rules,
  origin: RulesView['origin'],
  past: readonly MachineActivitySignals[],
  seesPrograms = true,
  isMeasured = (_signal: string) => true,
): RulesView {
  const last = past.at(-1)?.at ?? 0
  const week = past.filter(({ at }) => at > last - WEEK)
  const allowed = totalAllowedWorkTime(replaySignalHistory(week, rules))
  const recorded = week.length * HISTORY_INTERVAL_MS
  const temperatures = week
    .flatMap(({ temperature }) => (temperature === null ? [] : [temperature]))
    .sort((a, b) => a - b)
  const contradictions = findRuleWarnings(rules, {
    temperature: temperatures[Math.floor(temperatures.length / 2)] ?? null,
    worked: recorded < MIN_HISTORY ? null : allowed / 60_000,
    seesPrograms: seesPrograms && isMeasured('programs'),
  })
  return {
    rules,
    text: formatRulesFile(rules),
    ...readRuleSwitches(rules),
    origin,
    contradictions: [...contradictions],
    // The list of programs has a warning of its own.
    unmeasured: listMeasuredRules(rules).filter((key) => key !== 'programs' && !isMeasured(key)),
    // Less than an hour of history is too little to judge any rules.
    lastWeek: recorded < HOUR ? { allowed: 0, recorded: 0 } : { allowed, recorded },
  }
}

/** A reason that rules out work from now on, whatever the signals and the hours are. */
export interface WorkStop {
  readonly code: string
  readonly until: Timestamp | null
}

/**
 * Forecasts when this machine will work in the next 24 hours, by applying the rules to the signals of the same day last week.
 * If that day was not recorded, the forecast uses only the rules' schedule.
 */
export function forecastWork(
  rules: Rules,
  past: readonly MachineActivitySignals[],
  now: Timestamp,
  stops: readonly WorkStop[] = [],
): ForecastView {
  const same = past.filter(({ at }) => at > now - WEEK && at <= now - WEEK + DAY + HISTORY_INTERVAL_MS)
  const isKnown = same.length * HISTORY_INTERVAL_MS >= DAY - HISTORY_INTERVAL_MS
  const stretches = isKnown
    ? replaySignalHistory(same.map(shiftByWeek), rules)
    : hoursOnly(rules.hours, now, now + DAY)
  return {
    basis: isKnown ? 'last-week' : 'hours',
    stretches: stops
      .reduce(applyStop, stretches)
      .map(({ from, to, reasons }) => ({
        from: Math.max(from, now),
        to: Math.min(to, now + DAY),
        reasons: [...reasons],
      }))
      .filter(({ from, to }) => from < to),
  }
}

/** Splits each stretch at the stop's end, which may leave empty ones. */
function applyStop(
  stretches: readonly ReplayedHistoryInterval[],
  { code, until }: WorkStop,
): readonly ReplayedHistoryInterval[] {
  return stretches.flatMap(({ from, to, reasons }) => [
    { from, to: Math.min(to, until ?? to), reasons: [code, ...reasons] },
    { from: Math.max(from, until ?? to), to, reasons },
  ])
}

function shiftByWeek(signals: MachineActivitySignals): MachineActivitySignals {
  const { at, input } = signals
  return { ...signals, at: at + WEEK, input: typeof input === 'number' ? input + WEEK : input }
}

function hoursOnly(hours: readonly MinuteSpan[], from: Timestamp, end: Timestamp): ReplayedHistoryInterval[] {
  const to = Math.min(end, nextWorkingHoursBoundary(hours, from) ?? end)
  const stretch = { from, to, reasons: isWithinHours(hours, from) ? [] : ['rules/hours'] }
  return to >= end ? [stretch] : [stretch, ...hoursOnly(hours, to, end)]
}

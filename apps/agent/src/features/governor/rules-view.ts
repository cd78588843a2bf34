import type { ForecastView, RulesView } from '@askee/client'
import type { Milliseconds, Timestamp } from '@askee/core'
import { allowedTime, RECORD_INTERVAL_MS, type ReplayInterval, replay } from '@askee/governor'
import {
  contradictionsOf,
  isWithinHours,
  nextTransition,
  type Rules,
  type Span,
  writeRules,
} from '@askee/governor/rules'
import type { Signals } from '@askee/profile'

const HOUR: Milliseconds = 3_600_000
const DAY = 24 * HOUR
const WEEK = 7 * DAY
/** Less says nothing about a week. */
const ENOUGH = DAY

/** These rules, and what they would have made of the last seven days. @param past oldest first */
export function rulesView(
  rules: Rules,
  origin: RulesView['origin'],
  past: readonly Signals[],
  seesPrograms = true,
): RulesView {
  const last = past.at(-1)?.at ?? 0
  const week = past.filter(({ at }) => at > last - WEEK)
  const allowed = allowedTime(replay(week, rules))
  const recorded = week.length * RECORD_INTERVAL_MS
  const heats = week
    .flatMap(({ temperature }) => (temperature === null ? [] : [temperature]))
    .sort((a, b) => a - b)
  const contradictions = contradictionsOf(rules, {
    temperature: heats[Math.floor(heats.length / 2)] ?? null,
    worked: recorded < ENOUGH ? null : allowed / 60_000,
    seesPrograms,
  })
  return {
    rules,
    text: writeRules(rules),
    origin,
    contradictions: [...contradictions],
    // The first minutes after the installation say nothing about any rules.
    lastWeek: recorded < HOUR ? { allowed: 0, recorded: 0 } : { allowed, recorded },
  }
}

/** The next day as the same hours a week ago; where they were not recorded, by the hours of the rules. */
export function forecastOf(rules: Rules, past: readonly Signals[], now: Timestamp): ForecastView {
  const same = past.filter(({ at }) => at > now - WEEK && at <= now - WEEK + DAY + RECORD_INTERVAL_MS)
  const isKnown = same.length * RECORD_INTERVAL_MS >= DAY - RECORD_INTERVAL_MS
  const stretches = isKnown ? replay(same.map(inAWeek), rules) : hoursOnly(rules.hours, now, now + DAY)
  return {
    basis: isKnown ? 'last-week' : 'hours',
    stretches: stretches
      .map(({ from, to, reasons }) => ({
        from: Math.max(from, now),
        to: Math.min(to, now + DAY),
        reasons: [...reasons],
      }))
      .filter(({ from, to }) => from < to),
  }
}

function inAWeek(signals: Signals): Signals {
  const { at, input } = signals
  return { ...signals, at: at + WEEK, input: typeof input === 'number' ? input + WEEK : input }
}

function hoursOnly(hours: readonly Span[], from: Timestamp, end: Timestamp): ReplayInterval[] {
  const to = Math.min(end, nextTransition(hours, from) ?? end)
  const stretch = { from, to, reasons: isWithinHours(hours, from) ? [] : ['rules/hours'] }
  return to >= end ? [stretch] : [stretch, ...hoursOnly(hours, to, end)]
}

import { HISTORY_INTERVAL_MS } from '@askee/idle/governor'
import { DEFAULT_RULES } from '@askee/idle/governor/rules'
import type { MachineActivitySignals } from '@askee/idle/profile'
import { describe, expect, it } from 'vitest'
import { forecastWork, toRulesView } from '../../../src/features/governor/rules-view.ts'

const HOUR = 3_600_000
/** A Monday at midnight, local time. */
const MONDAY = new Date(2026, 0, 5).getTime()

/** Eight days on which the user is active from nine to five. */
const past: readonly MachineActivitySignals[] = Array.from(
  { length: (8 * 24 * HOUR) / HISTORY_INTERVAL_MS },
  (_, index) => {
    const at = MONDAY + (index + 1) * HISTORY_INTERVAL_MS
    const hour = new Date(at - HISTORY_INTERVAL_MS).getHours()
    const left = new Date(at - HISTORY_INTERVAL_MS).setHours(17, 0, 0, 0)
    return {
      at,
      input: hour >= 9 && hour < 17 ? at : hour < 9 ? left - 24 * HOUR : left,
      processor: 2,
      network: 0,
      memory: 40,
      battery: 'mains',
      temperature: 50,
      metered: false,
      programs: [],
    }
  },
)

describe('the view of the rules', () => {
  it('GOV-3 reports how much work the rules would have allowed last week', () => {
    const { lastWeek, contradictions } = toRulesView(DEFAULT_RULES, 'person', past)
    expect([lastWeek.recorded / HOUR, contradictions]).toEqual([7 * 24, []])
    // Sixteen hours a day, minus the ten minutes after the user leaves.
    expect(Math.abs(lastWeek.allowed / HOUR - 7 * (16 - 1 / 6))).toBeLessThan(1)
    const night = { ...DEFAULT_RULES, hours: [{ from: 0, to: 6 * 60 }] }
    expect(toRulesView(night, 'person', past).lastWeek.allowed).toBe(6 * HOUR)
  })

  it('GOV-3 gives no estimate for last week when only minutes of history exist', () => {
    const minutes = past.slice(0, 3)
    expect(toRulesView(DEFAULT_RULES, 'person', minutes).lastWeek).toEqual({ allowed: 0, recorded: 0 })
  })

  it('GOV-3 flags rules that would have allowed no work', () => {
    const noon = { ...DEFAULT_RULES, hours: [{ from: 12 * 60, to: 13 * 60 }] }
    expect(toRulesView(noon, 'person', past).contradictions).toEqual(['never/last-week'])
    expect(toRulesView(noon, 'person', past.slice(0, 100)).contradictions).toEqual([])
  })

  it('GOV-4 forecasts work from the same day a week ago, or from the schedule if that day was not recorded', () => {
    const now = MONDAY + 8 * 24 * HOUR
    const { basis, stretches } = forecastWork(DEFAULT_RULES, past, now)
    expect([basis, stretches[0]?.from, stretches.at(-1)?.to]).toEqual(['last-week', now, now + 24 * HOUR])
    const work = stretches.filter(({ reasons }) => reasons.length === 0)
    expect(work.map(({ from, to }) => Math.round((to - from) / HOUR))).toEqual([9, 7])
    const rules = { ...DEFAULT_RULES, hours: [{ from: 24 * 60, to: 30 * 60 }] }
    expect(forecastWork(rules, [], now)).toEqual({
      basis: 'hours',
      stretches: [
        { from: now, to: now + 6 * HOUR, reasons: [] },
        { from: now + 6 * HOUR, to: now + 24 * HOUR, reasons: ['rules/hours'] },
      ],
    })
    expect(forecastWork(rules, [], now, [{ code: 'person/paused', until: now + HOUR }]).stretches).toEqual([
      { from: now, to: now + HOUR, reasons: ['person/paused'] },
      { from: now + HOUR, to: now + 6 * HOUR, reasons: [] },
      { from: now + 6 * HOUR, to: now + 24 * HOUR, reasons: ['rules/hours'] },
    ])
  })
})

it('GOV-2 names the rules that are on and cannot be measured', () => {
  const rules = { ...DEFAULT_RULES, battery: null, programs: ['steam'] }
  const isMeasured = (signal: string) => ['processor', 'network', 'memory'].includes(signal)
  expect(toRulesView(rules, 'person', [], true, isMeasured)).toMatchObject({
    unmeasured: ['temperature', 'metered'],
    contradictions: ['unmatched/unsupported'],
  })
})

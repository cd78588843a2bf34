import { chooseCaseCount } from '@askee/core/testing'
import { DAY, HOUR } from '@askee/core/units'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { allowedWorkTime } from '../../src/scenarios/day/expected.ts'
import { formatDayTimeline } from '../../src/scenarios/day/report.ts'
import { simulateDay } from '../../src/scenarios/day/scenario.ts'
import { generateDayScript, OWNER_RULES } from '../../src/scenarios/day/script.ts'

const report = simulateDay(1)

describe('the day scenario', () => {
  it('GOV-1 GOV-3 works for as long as the rules allow, for any scripted day and thresholds', async () => {
    const rules = fc.record({
      awayAfter: fc.constantFrom(1, 10, 45),
      processor: fc.constantFrom(null, 20),
      processorFor: fc.constantFrom(5, 60),
      programs: fc.constantFrom<string[]>([], ['game']),
      temperature: fc.constantFrom(null, 80),
      battery: fc.constantFrom(null, 30, 90),
    })
    await fc.assert(
      fc.property(fc.nat(4_294_967_295), rules, (seed, own) => {
        const { computedHours, expectedHours, passed } = simulateDay(seed, { ...OWNER_RULES, ...own })
        expect([passed, computedHours]).toEqual([true, expect.closeTo(expectedHours, 1)])
      }),
      { numRuns: chooseCaseCount(3, 10) },
    )
  })

  it('GOV-4 reports each blocking rule at the time when the script triggers it', () => {
    const { intervals } = report
    const { midnight, works, unplugged, hot, game } = generateDayScript(1)
    expect([intervals[0]?.from, intervals.at(-1)?.to]).toEqual([midnight, midnight + DAY])
    expect(intervals.every(({ from }, index) => index === 0 || intervals[index - 1]?.to === from)).toBe(true)
    const reasonsAt = (at: number): readonly string[] =>
      intervals.find(({ from, to }) => from <= at && at < to)?.reasons ?? []
    expect(reasonsAt(midnight + 3 * HOUR)).toEqual(['rules/away'])
    expect(reasonsAt(works[0].from + HOUR)).toEqual(['rules/user-active'])
    expect(reasonsAt(hot.from + HOUR / 2)).toContain('safety/hot')
    expect(reasonsAt(unplugged.to - 60_000)).toEqual(['rules/battery-low'])
    expect(reasonsAt(game.to - 60_000)).toEqual(['rules/program'])
  })

  it('GOV-3 computes the expected working time of a known day', () => {
    const at = (hour: number): number => hour * HOUR
    const day = {
      midnight: 0,
      works: [
        { from: at(8), to: at(12) },
        { from: at(13), to: at(17) },
      ],
      plays: { from: at(20), to: at(22) },
      game: { from: at(20), to: at(23) },
      unplugged: { from: at(17.5), to: at(20), charge: 60, drain: 30 },
      hot: { from: at(12.5), to: at(13.5) },
    } as const
    // 0-8, 12:10-12:30, 17:10-18:30 (the battery is at 30 %), 23:01-24.
    expect(allowedWorkTime(day, OWNER_RULES) / 60_000).toBeCloseTo(480 + 20 + 80 + 59)
  })

  it("CLI-1 reports a failure when the governor's working time differs from the expected time", () => {
    expect(formatDayTimeline(report)).toMatch(/\ncomputes +█{16}.*\nin use .*\n/)
    expect(formatDayTimeline(report)).toMatch(/They agree\.$/)
    expect(formatDayTimeline({ ...report, passed: false })).toMatch(/They do NOT agree\.$/)
  })
})

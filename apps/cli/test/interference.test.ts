import { seededRandom } from '@askee/core/testing'
import { describe, expect, it } from 'vitest'
import {
  FOREGROUND_WORKLOADS,
  type ForegroundWorkload,
} from '../../../packages/simulator/src/scenarios/foreground/workloads.ts'
import {
  INTERFERENCE_CONDITIONS,
  type InterferenceCondition,
} from '../../../packages/simulator/src/scenarios/interference/conditions.ts'
import {
  chooseLeastCertain,
  judgeInterference,
  listUndecided,
  type MeasurementRound,
} from '../../../packages/simulator/src/scenarios/interference/report.ts'
import {
  estimateP99Slowdown,
  estimateSlowdown,
  judgeSlowdown,
  median,
} from '../../../packages/simulator/src/scenarios/interference/statistics.ts'
import { formatInterference } from '../src/commands/doctor/interference.ts'

const ROUNDS = 20
const random = seededRandom(7)
/** Returns a random factor between 1 − spread and 1 + spread. */
const noise = (spread: number): number => 1 + spread * (random.below(2001) / 1000 - 1)

/** Synthetic measurements. @param factors the slowdown factor under each condition */
function roundsOf(
  factors: Partial<Record<InterferenceCondition, number>>,
  {
    spread = 0.01,
    drift = 0.3,
    own = 80 as number | null,
    ownAfterInput = 0,
    only = undefined as ForegroundWorkload | undefined,
  } = {},
): MeasurementRound[] {
  return Array.from({ length: ROUNDS }, () => {
    // Drift affects all conditions of a round alike.
    const common = noise(drift)
    const block = (condition: InterferenceCondition) => {
      const factor = (name: ForegroundWorkload) =>
        only === undefined || only === name || condition.startsWith('control') ? (factors[condition] ?? 1) : 1
      const pieces = (name: ForegroundWorkload) =>
        Array.from({ length: 20 }, () => 10 * common * factor(name) * noise(spread))
      return {
        own: condition === 'frozen' ? ownAfterInput : own,
        others: 0,
        times: Object.fromEntries(FOREGROUND_WORKLOADS.map((name) => [name, pieces(name)])),
      }
    }
    return Object.fromEntries(
      INTERFERENCE_CONDITIONS.map((condition) => [condition, block(condition)]),
    ) as unknown as MeasurementRound
  })
}

const CONTROLS = { 'control-normal': 1.9, 'control-nice': 1.5 }
const judged = (...[factors, machine]: Parameters<typeof roundsOf>) =>
  judgeInterference(roundsOf(factors, machine), true, random)

describe('interference statistics', () => {
  it('GOV-6 a known slowdown is estimated with a confidence interval', () => {
    const alone = Array.from({ length: ROUNDS }, () => 10 * noise(0.05))
    const beside = alone.map((value) => value * 1.2 * noise(0.02))
    const { low, middle, high } = estimateSlowdown(alone, beside, random)
    expect(middle).toBeCloseTo(0.2, 1)
    expect([low > 0.17, low < middle, middle < high, high < 0.23]).toEqual([true, true, true, true])
  })

  it('GOV-6 the 99th percentile detects one slow sample in 50, but not one in 200', () => {
    const rounds = (slow: number): number[][] =>
      Array.from({ length: ROUNDS }, () =>
        Array.from({ length: 200 }, (_, piece) => 10 * noise(0.02) * (piece < slow ? 2 : 1)),
      )
    const [once, often] = [1, 4].map((slow) => estimateP99Slowdown(rounds(0), rounds(slow), random))
    expect(once?.high).toBeLessThan(0.05)
    expect([once!.middle < 0.02, often!.low > 0.8, often!.high < 1.2]).toEqual([true, true, true])
  })

  it.each([
    { delay: 2, verdict: 'pass' },
    { delay: 6, verdict: 'fail' },
  ] as const)(
    'GOV-6 the verdict is $verdict if the first sample after the user returns to the machine is $delay ms late',
    ({ delay, verdict }) => {
      const rounds = roundsOf(CONTROLS, { drift: 0.02 })
      const late = rounds.map((round) => {
        const { returning, ...others } = round as Required<MeasurementRound>
        const times = Object.entries(returning.times).map(([name, [first = 0, ...pieces]]) => [
          name,
          [first + delay, ...pieces],
        ])
        return { ...others, returning: { ...returning, times: Object.fromEntries(times) } }
      })
      expect(judgeInterference(late, true, random).verdict).toBe(verdict)
    },
  )

  it('GOV-6 the verdict is inconclusive when repeated baseline measurements vary too much', () => {
    const nothing = { least: -0.02, low: -0.01, middle: 0, high: 0.01 }
    const busy = { least: -0.08, low: -0.06, middle: -0.02, high: 0.02 }
    expect(judgeSlowdown(nothing, nothing, 0.05)).toBe('pass')
    expect(judgeSlowdown(nothing, busy, 0.05)).toBe('inconclusive')
    const slow = { least: 0.06, low: 0.08, middle: 0.1, high: 0.2 }
    expect(judgeSlowdown({ ...slow, low: 0.01, least: 0, high: 0.06 }, nothing, 0.05)).toBe('inconclusive')
    expect(judgeSlowdown(slow, nothing, 0.05)).toBe('fail')
    expect(judgeSlowdown(slow, { ...busy, high: 0.07 }, 0.05)).toBe('inconclusive')
    // One interval in forty lies above the true value, so among 24 comparisons this is not significant.
    expect(judgeSlowdown({ ...slow, least: 0.04 }, nothing, 0.05)).toBe('inconclusive')
  })

  it('GOV-6 a 1 % slowdown passes, and a 10 % slowdown of a single workload fails', () => {
    expect(judged({ ...CONTROLS, returning: 1.01 })).toMatchObject({ verdict: 'pass', reason: null })
    const report = judged({ ...CONTROLS, returning: 1.1 }, { only: 'disk' })
    expect(report.verdict).toBe('fail')
    const { rows = [] } = report.conditions.find(({ condition }) => condition === 'returning') ?? {}
    expect(
      new Set(rows.filter(({ verdict }) => verdict === 'fail').map(({ foreground }) => foreground)),
    ).toEqual(new Set(['disk']))
    expect(
      formatInterference({ ...report, rounds: 20, blockMs: 4000, executor: 'v8', autogroup: true }),
    ).toMatch(/FAIL: the slowdown is noticeable, /)
  })

  it('GOV-6 M-7 a slowdown is estimated although other programs disturb a fifth of the pairs', () => {
    const disturbed = (time: number): number => time * noise(0.01) * (random.below(10) === 0 ? 3 : 1)
    const times = (time: number): number[] => Array.from({ length: 100 }, () => disturbed(time))
    const { low, high } = estimateSlowdown(times(10), times(10.3), random)
    expect([low > 0.02, high < 0.04]).toEqual([true, true])
  })

  it('GOV-6 M-7 the next round goes to the workload whose pairs scatter most', () => {
    const rounds = [1, 1.3].flatMap((factor) => roundsOf({ 'alone-again': factor }, { only: 'memory' }))
    expect(chooseLeastCertain(rounds)).toBe('memory')
  })

  it('GOV-6 M-7 an extension measures only the undecided workloads, and none after a verdict', () => {
    const undecidedAt = (...factors: number[]) => {
      const rounds = factors.flatMap((returning) => roundsOf({ ...CONTROLS, returning }, { only: 'launch' }))
      return listUndecided(judgeInterference(rounds, true, random))
    }
    expect([undecidedAt(1, 1.1), undecidedAt(1), undecidedAt(1.3)]).toEqual([['launch'], [], []])
  })

  it('GOV-6 the overall verdict ignores situations that cannot occur under the default rules', () => {
    const { verdict, conditions } = judged({ ...CONTROLS, computing: 1.3 })
    const verdicts = Object.fromEntries(conditions.map((one) => [one.condition, one.verdict]))
    expect([verdict, verdicts['computing-quiet'], verdicts.computing]).toEqual(['pass', 'pass', 'fail'])
  })

  it.each([
    { why: 'a control caused no slowdown', factors: { 'control-normal': 1.9 }, reason: /control-nice/ },
    { why: 'the tasks did not compute', machine: { own: 1 }, reason: /hardly any/ },
    { why: 'the tasks were not frozen', machine: { ownAfterInput: 50 }, reason: /freezing does not work/ },
    { why: 'the machine was busy', machine: { spread: 0.9 }, reason: /too much|should have/ },
  ])(
    'GOV-6 the verdict is inconclusive, with the reason, when $why',
    ({ factors = CONTROLS, machine = {}, reason }) => {
      expect(judged(factors, machine)).toMatchObject({
        verdict: 'inconclusive',
        reason: expect.stringMatching(reason),
      })
    },
  )

  it('GOV-6 with sched_autogroup off, a low-priority control load need not cause a slowdown for the measurement to pass', () => {
    const rounds = roundsOf({ 'control-normal': 1.9 })
    expect(judgeInterference(rounds, false, random).verdict).toBe('pass')
  })
})

it('M-7 does not take the slower of two iterations for their median', () => {
  expect([[60], [80, 60], [90, 60, 70], [1, 100, 3, 5]].map(median)).toEqual([60, 70, 70, 4])
})

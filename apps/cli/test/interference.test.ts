import { seededRandom } from '@askee/core/testing'
import { describe, expect, it } from 'vitest'
import { interferenceText } from '../src/commands/interference.ts'
import { FOREGROUNDS, type Foreground } from '../src/foreground/programs.ts'
import { CONDITIONS, type Condition } from '../src/interference/conditions.ts'
import { judgeInterference, type Round } from '../src/interference/report.ts'
import { slowdown, slowdownOfSlowest, verdictOf } from '../src/interference/statistics.ts'

const ROUNDS = 20
const random = seededRandom(7)
/** Between 1 − spread and 1 + spread. */
const noise = (spread: number): number => 1 + spread * (random.below(2001) / 1000 - 1)

/** Rounds of an imagined machine. @param factors how much longer the pieces take beside a condition */
function roundsOf(
  factors: Partial<Record<Condition, number>>,
  { spread = 0.01, drift = 0.3, own = 80 as number | null, only = undefined as Foreground | undefined } = {},
): Round[] {
  return Array.from({ length: ROUNDS }, () => {
    // What else goes on in a round touches all its blocks.
    const common = noise(drift)
    const block = (condition: Condition) => {
      const factor = (name: Foreground) =>
        only === undefined || only === name || condition.startsWith('control') ? (factors[condition] ?? 1) : 1
      const pieces = (name: Foreground) =>
        Array.from({ length: 20 }, () => 10 * common * factor(name) * noise(spread))
      return {
        own,
        others: 0,
        times: Object.fromEntries(FOREGROUNDS.map((name) => [name, pieces(name)])),
      }
    }
    return Object.fromEntries(
      CONDITIONS.map((condition) => [condition, block(condition)]),
    ) as unknown as Round
  })
}

const CONTROLS = { 'control-normal': 1.9, 'control-nice': 1.5 }
const judged = (...[factors, machine]: Parameters<typeof roundsOf>) =>
  judgeInterference(roundsOf(factors, machine), true, random)

describe('whether the work is felt', () => {
  it('GOV-6 finds the slowdown that is there, with an interval around it', () => {
    const alone = Array.from({ length: ROUNDS }, () => 10 * noise(0.05))
    const beside = alone.map((value) => value * 1.2 * noise(0.02))
    const { low, middle, high } = slowdown(alone, beside, random)
    expect(middle).toBeCloseTo(0.2, 1)
    expect([low > 0.17, low < middle, middle < high, high < 0.23]).toEqual([true, true, true, true])
  })

  it('GOV-6 feels what slows down one piece in fifty, and not the first one of each round', () => {
    const rounds = (slow: number): number[][] =>
      Array.from({ length: ROUNDS }, () =>
        Array.from({ length: 200 }, (_, piece) => 10 * noise(0.02) * (piece < slow ? 2 : 1)),
      )
    const [once, often] = [1, 4].map((slow) => slowdownOfSlowest(rounds(0), rounds(slow), random))
    expect(once?.high).toBeLessThan(0.05)
    expect([once!.middle < 0.02, often!.low > 0.8, often!.high < 1.2]).toEqual([true, true, true])
  })

  it.each([
    { delay: 2, verdict: 'pass' },
    { delay: 6, verdict: 'fail' },
  ] as const)(
    'GOV-6 judges a first piece that comes $delay ms late after a person came back: $verdict',
    ({ delay, verdict }) => {
      const rounds = roundsOf(CONTROLS, { drift: 0.02 })
      const late = rounds.map(({ returning, ...others }) => {
        const times = Object.entries(returning.times).map(([name, [first = 0, ...pieces]]) => [
          name,
          [first + delay, ...pieces],
        ])
        return { ...others, returning: { ...returning, times: Object.fromEntries(times) } }
      })
      expect(judgeInterference(late, true, random).verdict).toBe(verdict)
    },
  )

  it('GOV-6 lets nobody pass where the same measured twice differs too much', () => {
    const nothing = { least: -0.02, low: -0.01, middle: 0, high: 0.01 }
    const busy = { least: -0.03, low: -0.02, middle: 0, high: 0.02 }
    expect(verdictOf(nothing, nothing, 0.05)).toBe('pass')
    expect(verdictOf(nothing, busy, 0.05)).toBe('inconclusive')
    const slow = { least: 0.06, low: 0.08, middle: 0.1, high: 0.2 }
    expect(verdictOf({ ...slow, low: 0.01, least: 0, high: 0.06 }, nothing, 0.05)).toBe('inconclusive')
    expect(verdictOf(slow, nothing, 0.05)).toBe('fail')
    expect(verdictOf(slow, { ...busy, high: 0.07 }, 0.05)).toBe('inconclusive')
    // One interval in forty lies above what is true: among two dozen figures that shows nothing.
    expect(verdictOf({ ...slow, least: 0.04 }, nothing, 0.05)).toBe('inconclusive')
  })

  it('GOV-6 passes work that nobody feels, and fails what slows down a single foreground', () => {
    expect(judged({ ...CONTROLS, returning: 1.01 })).toMatchObject({ verdict: 'pass', reason: null })
    const report = judged({ ...CONTROLS, returning: 1.1 }, { only: 'disk' })
    expect(report.verdict).toBe('fail')
    const { rows = [] } = report.conditions.find(({ condition }) => condition === 'returning') ?? {}
    expect(
      new Set(rows.filter(({ verdict }) => verdict === 'fail').map(({ foreground }) => foreground)),
    ).toEqual(new Set(['disk']))
    expect(
      interferenceText({ ...report, rounds: 20, blockMs: 4000, executor: 'v8', autogroup: true }),
    ).toMatch(/FAIL: the slowdown is noticeable, /)
  })

  it('GOV-6 judges what holds by default, and work that a person allows beside them by a line of its own', () => {
    const { verdict, conditions } = judged({ ...CONTROLS, computing: 1.3 })
    const verdicts = Object.fromEntries(conditions.map((one) => [one.condition, one.verdict]))
    expect([verdict, verdicts['computing-quiet'], verdicts.computing]).toEqual(['pass', 'pass', 'fail'])
  })

  it.each([
    { why: 'a control was not felt', factors: { 'control-normal': 1.9 }, reason: /control-nice/ },
    { why: 'the tasks did not compute', machine: { own: 1 }, reason: /hardly any/ },
    { why: 'the machine was busy', machine: { spread: 0.9 }, reason: /too much|should have/ },
  ])('GOV-6 shows nothing when $why, and says so', ({ factors = CONTROLS, machine = {}, reason }) => {
    expect(judged(factors, machine)).toMatchObject({
      verdict: 'inconclusive',
      reason: expect.stringMatching(reason),
    })
  })

  it('GOV-6 expects a nice program to be felt only where sessions share the processor', () => {
    const rounds = roundsOf({ 'control-normal': 1.9 })
    expect(judgeInterference(rounds, false, random).verdict).toBe('pass')
  })
})

import * as fc from 'fast-check'
import { afterEach, expect, it, vi } from 'vitest'
import {
  isWithinHours,
  MINUTES_PER_WEEK,
  nextWorkingHoursBoundary,
  parseRulesFile,
  rulesSchema,
} from '../../src/governor/rules/index.ts'

const MINUTE = 60_000

afterEach(() => vi.unstubAllEnvs())

it.each([
  ['the second 2:05 of autumn', '2:30-6:00', '2027-10-31T01:05Z', '2027-10-31T01:30Z'],
  ['the first 2:45 of autumn', '2:30-6:00', '2027-10-31T00:45Z', '2027-10-31T01:00Z'],
  ['the first 2:45, after the hours', '22:00-2:30', '2027-10-31T00:45Z', '2027-10-31T01:00Z'],
  ['a start that spring skips', '2:30-6:00', '2027-03-28T00:05Z', '2027-03-28T01:00Z'],
  ['an end that spring skips', '22:00-2:30', '2027-03-28T00:05Z', '2027-03-28T01:00Z'],
  ['hours that spring skips whole', '02:10-02:50', '2027-03-28T00:05Z', '2027-03-29T00:10Z'],
])('GOV-3 finds the next boundary in Berlin for %s', (_, times, now, next) => {
  vi.stubEnv('TZ', 'Europe/Berlin')
  const { hours } = parseRulesFile(`daily: ${times}`)
  expect(nextWorkingHoursBoundary(hours, Date.parse(now))).toBe(Date.parse(next))
})

it.each([
  ['America/New_York', '2027-11-07T06:00Z'],
  ['America/Santiago', '2027-09-05T04:00Z'],
  ['America/Havana', '2027-11-07T05:00Z'],
  ['Australia/Lord_Howe', '2027-04-03T15:00Z'],
])(
  'GOV-3 the boundary is the first minute at which the hours differ, when %s changes its clocks',
  (zone, at) => {
    vi.stubEnv('TZ', zone)
    const change = Date.parse(at)
    expect(new Date(change).getTimezoneOffset()).not.toBe(new Date(change - 1).getTimezoneOffset())
    const aroundSunday = fc.integer({ min: MINUTES_PER_WEEK - 26 * 60, max: MINUTES_PER_WEEK - 20 * 60 })
    const span = fc.tuple(aroundSunday, fc.integer({ min: 1, max: 200 }))
    fc.assert(
      fc.property(span, fc.integer({ min: -300, max: 120 }), ([from, length], offset) => {
        const [hours, now] = [[{ from, to: from + length }], change + offset * MINUTE]
        let expected = now
        while (isWithinHours(hours, expected) === isWithinHours(hours, now)) expected += MINUTE
        expect(nextWorkingHoursBoundary(hours, now + 999)).toBe(expected)
      }),
    )
  },
)

it('GOV-3 reads 24:00 as the end of the day', () => {
  expect(parseRulesFile('Mon-Sun: 24:00-6:00')).toEqual(parseRulesFile('Mon-Sun: 0:00-6:00'))
  expect(parseRulesFile('Sun: 24:00-6:00')).toEqual(parseRulesFile('Mon: 0:00-6:00'))
  expect(() => parseRulesFile('Mon: 24:00-0:00')).toThrow(/line 1: .*ends when it begins/)
})

it('GOV-3 accepts the empty span in a backup of 0.7.0', () => {
  const rules = parseRulesFile('Mon: 0:00-6:00')
  const hours = [...rules.hours, { from: MINUTES_PER_WEEK, to: MINUTES_PER_WEEK }]
  expect(rulesSchema.parse({ ...rules, hours })).toEqual(rules)
})

it('GOV-3 refuses the line whose rules could not be stored', () => {
  const clock = (minute: number): string =>
    `${Math.floor(minute / 60)}:${String(minute % 60).padStart(2, '0')}`
  const times = Array.from({ length: 200 }, (_, index) => `${clock(2 * index)}-${clock(2 * index + 1)}`)
  expect(() => parseRulesFile(`battery: 50 %\ndaily: ${times.join(', ')}`)).toThrow(/^line 2: .*can store/)
})

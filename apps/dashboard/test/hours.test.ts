import {
  MINUTES_PER_DAY,
  MINUTES_PER_HOUR,
  MINUTES_PER_WEEK,
  parseRulesFile,
} from '@askee/idle/governor/rules'
import { expect, it } from 'vitest'
import { classifyHourCoverage, HOUR_PRESETS, setHoursInRectangle } from '../src/components/hours.ts'

const ALL = [{ from: 0, to: MINUTES_PER_WEEK }]

it('GOV-3 selects the rectangle of hours between two cells, whichever corner the drag starts from', () => {
  const corners = [
    { day: 1, hour: 17 },
    { day: 0, hour: 8 },
  ] as const
  const without = setHoursInRectangle(ALL, corners, false)
  expect(without).toEqual([
    { from: 0, to: 8 * MINUTES_PER_HOUR },
    { from: 18 * MINUTES_PER_HOUR, to: MINUTES_PER_DAY + 8 * MINUTES_PER_HOUR },
    { from: MINUTES_PER_DAY + 18 * MINUTES_PER_HOUR, to: MINUTES_PER_WEEK },
  ])
  expect(setHoursInRectangle(without, corners, true)).toEqual(ALL)
})

it('GOV-3 changes the whole hour when the user toggles a partly allowed hour', () => {
  const cell = { day: 0, hour: 22 }
  const cut = [{ from: 22 * MINUTES_PER_HOUR + 30, to: 23 * MINUTES_PER_HOUR + 15 }]
  expect([21, 22, 23].map((hour) => classifyHourCoverage(cut, { day: 0, hour }))).toEqual([
    'none',
    'some',
    'some',
  ])
  expect(setHoursInRectangle(cut, [cell, cell], true)).toEqual([
    { from: 22 * MINUTES_PER_HOUR, to: 23 * MINUTES_PER_HOUR + 15 },
  ])
  expect(setHoursInRectangle(cut, [cell, cell], false)).toEqual([
    { from: 23 * MINUTES_PER_HOUR, to: 23 * MINUTES_PER_HOUR + 15 },
  ])
})

it.each([
  ['always', 'daily: all day'],
  ['nights', 'daily: 22:00-6:00'],
  ['weekends', 'Sat-Sun: all day'],
  ['nightsAndWeekends', 'Mon-Fri: 0:00-6:00, 22:00-24:00\nSat-Sun: all day'],
] as const)('GOV-3 the preset %s has the hours that it names', (preset, text) => {
  expect(HOUR_PRESETS[preset]).toEqual(parseRulesFile(text).hours)
})

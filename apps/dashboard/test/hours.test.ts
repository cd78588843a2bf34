import { DAY, HOUR, WEEK } from '@askee/governor/rules'
import { expect, it } from 'vitest'
import { hourCoverage, setHoursInRectangle } from '../src/components/hours.ts'

const ALL = [{ from: 0, to: WEEK }]

it('GOV-3 selects the rectangle of hours between two cells, whichever corner the drag starts from', () => {
  const corners = [
    { day: 1, hour: 17 },
    { day: 0, hour: 8 },
  ] as const
  const without = setHoursInRectangle(ALL, corners, false)
  expect(without).toEqual([
    { from: 0, to: 8 * HOUR },
    { from: 18 * HOUR, to: DAY + 8 * HOUR },
    { from: DAY + 18 * HOUR, to: WEEK },
  ])
  expect(setHoursInRectangle(without, corners, true)).toEqual(ALL)
})

it('GOV-3 fills or clears an hour that the schedule allows only in part', () => {
  const cell = { day: 0, hour: 22 }
  const cut = [{ from: 22 * HOUR + 30, to: 23 * HOUR + 15 }]
  expect([21, 22, 23].map((hour) => hourCoverage(cut, { day: 0, hour }))).toEqual(['none', 'some', 'some'])
  expect(setHoursInRectangle(cut, [cell, cell], true)).toEqual([{ from: 22 * HOUR, to: 23 * HOUR + 15 }])
  expect(setHoursInRectangle(cut, [cell, cell], false)).toEqual([{ from: 23 * HOUR, to: 23 * HOUR + 15 }])
})

import { HOUR } from '@askee/core/units'
import { expect, it } from 'vitest'
import { simulateWeek } from '../src/index.ts'

it('CMP-13 CMP-14 uses 75 % of the allowed CPU time in a week in which the requester sleeps 12 hours a day', () => {
  expect(simulateWeek({ volunteers: 20, seed: 1, night: 12 * HOUR }).yieldPercent).toBeGreaterThan(75)
})

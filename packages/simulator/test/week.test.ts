import { chooseCaseCount } from '@askee/core/testing'
import { HOUR } from '@askee/core/units'
import { expect, it } from 'vitest'
import { simulateWeek } from '../src/index.ts'

it('CMP-13 CMP-14 uses most of the allowed CPU time in a week in which the requester sleeps 12 hours a day', async () => {
  const { yieldPercent } = await simulateWeek({
    volunteers: chooseCaseCount(3, 8),
    seed: 1,
    night: 12 * HOUR,
  })
  expect(yieldPercent).toBeGreaterThan(65)
})

import type { NodeId } from '@askee/core'
import { expect, it } from 'vitest'
import { RatingReporter } from '../src/index.ts'
import type { Rating } from '../src/rating.ts'

function setUp() {
  const world = { zone: 'monitored' as Rating['zone'], reputation: 0.05, verdicts: null as number | null }
  const reporter = new RatingReporter({ rate: () => world, countVerdicts: () => world.verdicts })
  return (change: Partial<typeof world> = {}) => {
    Object.assign(world, change)
    return reporter.report('volunteer' as NodeId)
  }
}

it('DSK-10 during a job, no single verdict changes the reported rating', () => {
  const report = setUp()
  const before = report()
  for (let verdicts = 1; verdicts <= 32; verdicts++)
    expect(report({ verdicts, zone: 'trusted', reputation: verdicts / 40 })).toEqual(before)
  expect(report({ verdicts: 33, reputation: 0.812 })).toEqual({ zone: 'trusted', reputation: 0.8 })
  expect(report({ verdicts: 34, reputation: 0.94 })?.reputation).toBe(0.8)
  expect(report({ verdicts: null })?.reputation).toBe(0.95)
})

it('DSK-10 a first request during a job gets no rating', () => {
  expect(setUp()({ verdicts: 100, reputation: 0.5 })).toBeNull()
})

it('DSK-10 an exclusion and its end are reported at once, without the outcome of test tasks', () => {
  const report = setUp()
  report()
  expect(report({ verdicts: 1, zone: 'quarantined', reputation: 0.4 })).toEqual({
    zone: 'quarantined',
    reputation: 0,
  })
  expect(report({ verdicts: 2, zone: 'monitored' })).toEqual({ zone: 'monitored', reputation: 0.4 })
})

import { expect, it } from 'vitest'
import { countDone, listOwnRuns } from '../src/project/own-runs.ts'

const own = (['accepted', 'rejected', 'answered', 'running'] as const).map((state, index) => ({
  index,
  state,
}))
const OWN = { ticked: 1, failed: 1, answered: 1, running: 1 }

it.each([
  ['a current report', { tasks: 10, done: 5 }, { done: 3, pending: 3 }],
  ['a report that is older than the verdicts', { tasks: 10, done: 0 }, { done: 0, pending: 6 }],
  ['a report that is newer than the verdicts', { tasks: 10, done: 10 }, { done: 6, pending: 0 }],
  ['no report', null, { done: 0, pending: 0 }],
])('DSK-10 draws each task of a job once, given %s', (_, counts, others) => {
  const progress = counts && { ...counts, state: 'running' as const }
  expect(Object.fromEntries(listOwnRuns({ progress, own }))).toEqual({ ...OWN, ...others })
})

it('DIS-6 counts no fewer tasks as done than it ticks', () => {
  const own = [0, 1].map((index) => ({ index, state: 'accepted' as const }))
  const counts = [0, 3].map((done) => countDone({ progress: { state: 'running', tasks: 4, done }, own }))
  expect(counts).toEqual([2, 3])
})

import { type JobTasksView, mergeThroughput, type ThroughputView } from '@askee/client'
import { describe, expect, it } from 'vitest'
import {
  countResultsPerInterval,
  estimateTimeLeft,
  findVolunteerInvitation,
  sumAnswers,
} from '../src/campaign/work.ts'

const MINUTE = 60_000

/** A running campaign that was submitted at time 0, with one result at each of `times` and ten open tasks. */
function workOf(times: readonly number[]): JobTasksView {
  const throughput = times.reduce<ThroughputView>(
    (sum, at) => mergeThroughput([sum, { bucketMs: 1000, buckets: [[at, 1]] }]),
    { bucketMs: 1000, buckets: [] },
  )
  return {
    campaigns: [{ state: 'running', submitted: 0, throughput }],
    counts: { accepted: times.length, failed: 0, pending: 8, running: 1, answered: 1 },
  } as unknown as JobTasksView
}

const everyMinute = (from: number, to: number): number[] =>
  Array.from({ length: to - from }, (_, i) => (from + i) * MINUTE)

describe('the progress of a campaign', () => {
  it('DSH-1 is charted in wider time intervals for a long campaign, without losing a result', () => {
    const { bucketMs, bars } = countResultsPerInterval(workOf(everyMinute(0, 3000)), 3000 * MINUTE)
    expect(bucketMs).toBe(180 * MINUTE)
    expect(bars.map(({ results }) => results)).toEqual([...Array(16).fill(180), 120])
  })

  it('DSH-1 includes an estimate of the remaining time, based only on the recent result rate', () => {
    expect(estimateTimeLeft(workOf(everyMinute(600, 1200)), 1200 * MINUTE)).toBe(10 * MINUTE)
    expect(estimateTimeLeft(workOf([]), MINUTE)).toBeUndefined()
  })
})

it('DSK-9 a job never offers volunteers the invitation of a pairing code', () => {
  const pairing = { purpose: 'whales', private: { own: true } }
  const open = { purpose: 'whales' }
  expect(findVolunteerInvitation([pairing, { purpose: 'stars' }, open], 'whales')).toBe(open)
  expect(findVolunteerInvitation([pairing], 'whales')).toBeUndefined()
})

it.each([
  [['2', '-5'], 2, -3],
  [['2', '5'], 3, undefined],
  [['2', '5 corals'], 2, undefined],
  [['2', undefined], 2, undefined],
  [['2'], 1, undefined],
])('DSH-1 the answers %j of a job of %i tasks have the sum %s', (answers, all, sum) => {
  const work = { tasks: answers.map((answer) => ({ answer })), counts: { all } }
  expect(sumAnswers(work as JobTasksView)).toBe(sum)
})

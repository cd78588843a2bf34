import { expect, it } from 'vitest'
import { addConfidenceSummary, mergeConfidenceReports } from '../src/confidence.ts'

it.each([
  [
    600,
    12,
    68,
    'with 95 % confidence at most 68 wrong results can remain, even if half of the volunteers collude',
  ],
  [3, 0, 3, 'too few were audited to give a bound on wrong results'],
  [3, 1, 2, 'too few were audited to give a bound on wrong results'],
  [3, 3, 0, 'no wrong result can remain'],
])(
  'CMP-12 the confidence summary of %i results, %i computed by the referee and at most %i wrong, says: %s',
  (results, refereed, wrongAtMost, bound) => {
    const figures = {
      results,
      audited: refereed,
      lies: 0,
      recomputed: 0,
      corrected: [],
      wrongAtMost,
      refereed,
      refereeBudget: 36,
    }
    expect(addConfidenceSummary(figures).summary).toBe(
      `${refereed} of ${results} results audited, 0 lies found, 0 results recomputed; ${bound}.`,
    )
  },
)

it.each([
  [459, 'remain. 918 results rest on one of your own computers alone'],
  [200, 'remain, even if half of the other volunteers collude. 400 results rest on'],
])(
  'CMP-17 the summary of a job counts the results that rest on own machines (%i a campaign)',
  (own, text) => {
    const done = { results: 500, audited: 41, lies: 0, recomputed: 0, corrected: [] }
    const report = addConfidenceSummary({ ...done, wrongAtMost: 35, refereed: 0, refereeBudget: 30, own })
    expect(mergeConfidenceReports([report, report])?.summary).toContain(text)
  },
)

it('CMP-22 the summary of a job names each faulty host of its campaigns once', () => {
  const done = {
    results: 50,
    audited: 4,
    lies: 1,
    recomputed: 40,
    corrected: [],
    wrongAtMost: 9,
    refereed: 1,
    refereeBudget: 3,
  }
  const reports = [['n7'], ['n7', 'n9']].map((faultyHosts) => addConfidenceSummary({ ...done, faultyHosts }))
  expect(mergeConfidenceReports(reports)?.summary).toContain('hosts n7, n9 gave wrong results')
})

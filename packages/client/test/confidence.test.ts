import { expect, it } from 'vitest'
import { addConfidenceSummary } from '../src/confidence.ts'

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

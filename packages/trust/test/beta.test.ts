import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { betaCdf, betaQuantile } from '../src/beta.ts'

/** Reference: for integer a and b, the CDF is a sum of binomial probabilities (NIST DLMF 8.17.5). */
function byBinomial(x: number, a: number, b: number): number {
  const n = a + b - 1
  let term = (1 - x) ** n
  let sum = 0
  for (let j = 0; j <= n; j++) {
    if (j >= a) sum += term
    term *= ((n - j) / (j + 1)) * (x / (1 - x))
  }
  return sum
}

describe('the beta distribution', () => {
  it('TRU-1 matches the binomial sum for integer counts', async () => {
    const whole = fc.integer({ min: 1, max: 60 })
    await fc.assert(
      fc.property(fc.double({ min: 0.01, max: 0.99, noNaN: true }), whole, whole, (x, a, b) => {
        expect(betaCdf(x, a, b)).toBeCloseTo(byBinomial(x, a, b), 9)
      }),
    )
  })

  it('TRU-1 has a quantile function that inverts the CDF, also for fractional counts', async () => {
    const count = fc.double({ min: 1, max: 10_000, noNaN: true })
    await fc.assert(
      fc.property(fc.double({ min: 0.01, max: 0.99, noNaN: true }), count, count, (p, a, b) => {
        expect(betaCdf(betaQuantile(p, a, b), a, b)).toBeCloseTo(p, 4)
      }),
    )
  })
})

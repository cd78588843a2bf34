import { describe, expect, it } from 'vitest'
import { areaUnderCurve } from '../bench/ratings.ts'

describe('the area under the curve', () => {
  it('TRU-5 is the fraction of correctly ordered pairs, with ties counting half', () => {
    expect(areaUnderCurve([2, 3], [1, 2]).area).toBe(0.875)
    expect(areaUnderCurve([2, 2], [1, 1])).toEqual({ area: 1, from: 1, to: 1 })
  })

  it('TRU-5 has a confidence interval with about 95 % coverage', () => {
    let state = 1
    const chance = (): number => {
      state = (state * 48_271) % 2_147_483_647
      return state / 2_147_483_647
    }
    // For two uniform distributions shifted by 0.5, 7/8 of all pairs are in order.
    const samples = Array.from({ length: 300 }, () =>
      areaUnderCurve(
        Array.from({ length: 40 }, () => 0.5 + chance()),
        Array.from({ length: 60 }, chance),
      ),
    )
    const covered = samples.filter(({ from, to }) => from <= 0.875 && 0.875 <= to).length
    expect(covered / samples.length).toBeGreaterThan(0.9)
    expect(covered / samples.length).toBeLessThan(0.99)
  })
})

import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import {
  computeAnomalyScores,
  nextZone,
  type ObserverReportMatrix,
  observersPerNode,
  robustMedian,
} from '../src/index.ts'

/** Builds a matrix from one list per node, with a [good, bad] pair per observer. */
function reports(nodes: readonly (readonly (readonly [number, number])[])[]): ObserverReportMatrix {
  const from = new Uint32Array(nodes.length + 1)
  for (const [i, about] of nodes.entries()) from[i + 1] = (from[i] as number) + about.length
  const all = nodes.flat()
  return { from, good: Float64Array.from(all, ([g]) => g), bad: Float64Array.from(all, ([, b]) => b) }
}

describe('anomaly detection from reports', () => {
  it('ignores a minority of observers that give falsely bad or good reports', async () => {
    const observers = 20
    const number = fc.double({ min: 0, max: 1e12, noNaN: true })
    const liars = fc.array(fc.tuple(number, number), { maxLength: observers / 2 - 1 })
    await fc.assert(
      fc.property(liars, liars, (slander, flattery) => {
        const honest = (seen: readonly [number, number], lies: readonly (readonly [number, number])[]) => [
          ...lies,
          ...Array.from({ length: observers - lies.length }, () => seen),
        ]
        const good = Array.from({ length: 8 }, () => honest([30, 0], slander))
        const [first, ...others] = [...computeAnomalyScores(reports([honest([0, 3], flattery), ...good]))]
        expect(nextZone('trusted', first as number)).toBe('quarantined')
        for (const anomaly of others) expect(nextZone('monitored', anomaly)).toBe('trusted')
      }),
    )
  })

  it('keeps the robust median within the range of honest values when a fifth of the nodes lie', async () => {
    const nodes = 5000
    const lies = fc.constantFrom(-1e300, 1e300, 0, Number.MAX_VALUE)
    await fc.assert(
      fc.property(lies, fc.integer({ min: 1, max: 1e6 }), (lie, seed) => {
        let state = seed
        const chance = (): number => {
          state = (state * 48_271) % 2_147_483_647
          return state / 2_147_483_647
        }
        const values = Float64Array.from({ length: nodes }, () => (chance() < 0.2 ? lie : 10 + chance()))
        const result = robustMedian(values)
        expect(result).toBeGreaterThanOrEqual(10)
        expect(result).toBeLessThanOrEqual(11)
      }),
      { numRuns: 50 },
    )
  })

  it('needs a logarithmic number of observers per node', () => {
    expect([10, 500, 100_000].map(observersPerNode)).toEqual([9, 28, 50])
  })

  it('flags only outliers when all nodes have some errors', () => {
    const rate = (share: number) => Array.from({ length: 20 }, () => [100 - share, share] as const)
    const mesh = [10, 11, 12, 13, 14, 15, 16, 17, 18, 60].map(rate)
    const anomalies = [...computeAnomalyScores(reports(mesh))]
    expect(anomalies.findIndex((anomaly) => anomaly > 0.95)).toBe(9)
  })
})

import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import {
  combinedScore,
  type NodeScoreFactors,
  ROUTING_STRATEGIES,
  scoreByStrategy,
} from '../../src/routing/index.ts'

const share = fc.double({ min: 0, max: 1, noNaN: true })
const candidate: fc.Arbitrary<NodeScoreFactors> = fc.record({
  affinity: share,
  trust: share,
  load: share,
  capability: share,
  anomaly: share,
  latency: fc.option(fc.integer({ min: 0, max: 1e6 })),
})

const PERFECT: NodeScoreFactors = { affinity: 1, trust: 1, load: 0, capability: 1, anomaly: 0, latency: 0 }

describe("a node's routing score", () => {
  it('RTE-1 weights affinity 30 %, trust 30 %, load 20 % and capability 20 %', () => {
    expect(combinedScore(PERFECT)).toBeCloseTo(1, 12)
    expect(combinedScore({ ...PERFECT, affinity: 0 })).toBeCloseTo(0.7, 12)
    expect(combinedScore({ ...PERFECT, trust: 0 })).toBeCloseTo(0.7, 12)
    expect(combinedScore({ ...PERFECT, load: 1 })).toBeCloseTo(0.8, 12)
    expect(combinedScore({ ...PERFECT, capability: 0 })).toBeCloseTo(0.8, 12)
  })

  it('RTE-1 is halved by an anomaly score of 1, under every strategy', () => {
    for (const strategy of ROUTING_STRATEGIES)
      expect(scoreByStrategy(strategy, { ...PERFECT, anomaly: 1 })).toBeCloseTo(
        scoreByStrategy(strategy, PERFECT) / 2,
        12,
      )
  })

  it('RTE-1 RTE-2 stays between 0 and 1, and never falls when one factor improves', async () => {
    const better = (one: NodeScoreFactors): NodeScoreFactors[] => [
      { ...one, affinity: 1 },
      { ...one, trust: 1 },
      { ...one, load: 0 },
      { ...one, capability: 1 },
      { ...one, anomaly: 0 },
      { ...one, latency: 0 },
    ]
    await fc.assert(
      fc.property(candidate, fc.constantFrom(...ROUTING_STRATEGIES), (one, strategy) => {
        const score = scoreByStrategy(strategy, one)
        expect(score).toBeGreaterThanOrEqual(0)
        expect(score).toBeLessThanOrEqual(1)
        for (const other of better(one))
          expect(scoreByStrategy(strategy, other)).toBeGreaterThanOrEqual(score)
      }),
    )
  })

  it('RTE-2 is highest, under a single-factor strategy, for the node that is best at that factor', () => {
    const plain = { ...PERFECT, affinity: 0.5, trust: 0.5, load: 0.5, capability: 0.5, latency: 100 }
    const nodes: Record<string, NodeScoreFactors> = {
      trusted: { ...plain, trust: 0.9 },
      idle: { ...plain, load: 0 },
      near: { ...plain, latency: 1 },
      quick: { ...plain, capability: 0.9 },
      versed: { ...plain, affinity: 1 },
    }
    const first = ROUTING_STRATEGIES.map((strategy) => {
      const score = ([, node]: [string, NodeScoreFactors]): number => scoreByStrategy(strategy, node)
      return Object.entries(nodes).reduce((best, one) => (score(one) > score(best) ? one : best))[0]
    })
    expect(first).toEqual(['versed', 'trusted', 'idle', 'near', 'quick', 'versed'])
  })
})

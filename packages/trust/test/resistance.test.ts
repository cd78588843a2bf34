import { chooseCaseCount } from '@askee/core/testing'
import { describe, expect, it } from 'vitest'
import { measureAttackResistance } from '../bench/resistance.ts'

const SHARES = chooseCaseCount([0.3], [0.1, 0.2, 0.3])
const SEEDS = chooseCaseCount(1, 2)

describe('a pool with many colluding volunteers', () => {
  // On-off attackers occasionally share a task while both are trusted.
  const maxErrorRate = {
    ...{ collusion: 0, 'on-off': 0.001, whitewashing: 0, sybils: 0 },
    ...{ slander: 0, praise: 0.001, 'praised-names': 0.01 },
  }
  for (const attack of Object.keys(maxErrorRate) as (keyof typeof maxErrorRate)[]) {
    it(`TRU-5 limits the rate of wrong results to ${maxErrorRate[attack]} after two weeks of the attack "${attack}", and excludes few honest nodes`, () => {
      for (const share of SHARES) {
        const { early, late, harmed } = measureAttackResistance(attack, share, SEEDS)
        expect(early).toBeLessThan(0.05)
        expect(late).toBeLessThanOrEqual(maxErrorRate[attack])
        expect(harmed).toBeLessThan(0.02)
      }
    })
  }

  it("TRU-5 is not taken over by attackers that cheat only when they hold most of a task's replicas", () => {
    for (const share of SHARES) {
      const { late, harmed } = measureAttackResistance('ambush', share, SEEDS)
      // Each attacker can quarantine at most one honest node.
      expect(harmed).toBeLessThan(share / (1 - share))
      expect(late).toBeLessThan(0.5)
    }
  })
})

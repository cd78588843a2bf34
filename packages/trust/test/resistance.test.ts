import { cases } from '@askee/core/testing'
import { describe, expect, it } from 'vitest'
import { resistance } from '../bench/resistance.ts'

const SHARES = cases([0.3], [0.1, 0.2, 0.3])
const SEEDS = cases(1, 2)

describe('a pool of volunteers of whom many cheat together', () => {
  // Who cheats only while trusted meets another such node now and then.
  const left = {
    ...{ collusion: 0, 'on-off': 0.001, whitewashing: 0, sybils: 0 },
    ...{ slander: 0, praise: 0.001, 'praised-names': 0.01 },
  }
  for (const manner of Object.keys(left) as (keyof typeof left)[]) {
    it(`TRU-5 accepts at most ${left[manner]} wrong after two weeks of ${manner}, and loses few honest computers`, () => {
      for (const share of SHARES) {
        const { early, late, harmed } = resistance(manner, share, SEEDS)
        expect(early).toBeLessThan(0.05)
        expect(late).toBeLessThanOrEqual(left[manner])
        expect(harmed).toBeLessThan(0.02)
      }
    })
  }

  it('TRU-5 is never taken over by cheats who strike only where they are the majority', () => {
    for (const share of SHARES) {
      const { late, harmed } = resistance('ambush', share, SEEDS)
      // No two honest computers are stopped on the word of one cheat.
      expect(harmed).toBeLessThan(share / (1 - share))
      expect(late).toBeLessThan(0.5)
    }
  })
})

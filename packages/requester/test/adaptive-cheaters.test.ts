import { chooseCaseCount } from '@askee/core/testing'
import { describe, expect, it } from 'vitest'
import { type CrowdNodeBehavior, createTwentyNodeBehaviors, simulateCrowd } from './support/crowd.ts'

describe('adaptive replication over thousands of tasks', () => {
  it('M-2 needs fewer than 1.2 replicas per result, even while it catches a node that starts cheating', () => {
    const setting = { seed: 1, f: 1, campaigns: [2000], provisional: 1000 }
    const honest = simulateCrowd({ ...setting, nodes: createTwentyNodeBehaviors() })
    const turned = simulateCrowd({ ...setting, nodes: createTwentyNodeBehaviors('turncoat') })
    expect(honest.replicas / honest.results).toBeLessThan(1.2)
    expect(turned.replicas / turned.results).toBeLessThan(1.2)
    expect(turned.accused).toEqual(new Set(['node-0']))
  })

  it('M-2 CMP-5 accepts no wrong result from a node that alternates correct and wrong results', () => {
    for (let seed = 0; seed < chooseCaseCount(1, 5); seed++) {
      const nodes = createTwentyNodeBehaviors('oscillator')
      const report = simulateCrowd({ seed, f: 1, campaigns: [2000], provisional: 1000, nodes })
      expect(report).toMatchObject({ wrong: 0, undecided: 0, accused: new Set(['node-0']) })
      expect(report.replicas / report.results).toBeLessThan(1.2)
    }
  })

  it('CMP-5 accepts fewer than 4 wrong results on average from a node that cheats occasionally', () => {
    // In a larger pool, the cheater would get too few tasks to reach the limit. Here it would lie about 30 times if it were never checked.
    const nodes: CrowdNodeBehavior[] = ['sneak', 'honest', 'honest', 'honest']
    const lost = Array.from(
      { length: chooseCaseCount(6, 20) },
      (_, seed) =>
        simulateCrowd({ seed, f: 1, campaigns: [500], provisional: 1000, lies: 0.25, nodes }).wrong,
    )
    expect(lost.reduce((a, b) => a + b, 0) / lost.length).toBeLessThan(4)
  })

  it('CMP-5 stops accepting unreplicated results from a node that disappears whenever it is spot-checked', () => {
    const nodes: CrowdNodeBehavior[] = ['dodger', ...createTwentyNodeBehaviors().slice(0, 5)]
    const lost = Array.from(
      { length: 6 },
      (_, seed) => simulateCrowd({ seed, f: 1, campaigns: [700], provisional: 1000, lies: 0.5, nodes }).wrong,
    )
    // Unchecked, it would get 13 wrong results accepted, because it passes most spot checks.
    expect(lost.reduce((a, b) => a + b, 0) / lost.length).toBeLessThan(4)
  })
})

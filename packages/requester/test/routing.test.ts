import type { NodeId } from '@askee/core'
import type { FailureStreak } from '@askee/trust/routing'
import { describe, expect, it } from 'vitest'
import { CoordinatorDriver } from './support/coordinator-driver.ts'

const NAMES = Array.from({ length: 20 }, (_, i) => `node ${i}`)
/** A routing score that rises with the number in a node's name. */
const route = { worthOf: (node: NodeId) => Number(node.split(' ')[1]) / NAMES.length }

/** Counts the tasks that each of twenty idle nodes gets over 100 single-task campaigns. */
function shares(): Map<string, number> {
  const given = new Map<string, number>(NAMES.map((name) => [name, 0]))
  for (let i = 0; i < 100; i++) {
    const driver = new CoordinatorDriver({ f: 1 })
    for (const name of NAMES) driver.join(name)
    for (const effect of driver.feed({ type: 'assign', entropy: `${i}`, route }))
      if (effect.type === 'assign') given.set(effect.node, (given.get(effect.node) ?? 0) + 1)
  }
  return given
}

describe('node selection', () => {
  it('RTE-1 gives most, but not all, tasks to the best-scored idle nodes', () => {
    const given = shares()
    const best = NAMES.slice(-3).reduce((sum, name) => sum + (given.get(name) ?? 0), 0)
    expect(best).toBeGreaterThan(230)
    expect(best).toBeLessThan(290)
  })

  it('RTE-1 prefers an idle node with a lower score to a busy node with a higher one', () => {
    const driver = new CoordinatorDriver({ f: 0, count: 3 })
    for (const name of ['node 1', 'node 2', 'node 19']) driver.join(name)
    const effects = driver.feed({ type: 'assign', entropy: 'any', route })
    const nodes = effects.flatMap((effect) => (effect.type === 'assign' ? [effect.node] : []))
    expect(new Set(nodes).size).toBe(3)
  })

  it('CMP-4 gives less work to a node that failed in other campaigns, until that node returns a result', () => {
    const driver = new CoordinatorDriver({ f: 0, count: 40 })
    const offer = (name: string, failures?: FailureStreak): void => {
      driver.feed({
        ...{ type: 'offered', node: name as NodeId, consent: 'c', consentExpires: driver.now + 1e7 },
        ...{ operator: name as NodeId, reputation: 1, slots: 4, queue: 8, replaces: null },
        ...(failures && { failures }),
      })
    }
    offer('a')
    offer('b', { count: 3, last: driver.now })
    const first = driver.assign()
    expect(first.map(({ node }) => node)).toEqual(Array(5).fill('a'))
    driver.feed({
      type: 'lost',
      losses: first.map(({ lease, node }) => ({ lease, node, reason: 'forgotten' })),
    })
    driver.now += 3900
    expect(driver.assign().map(({ node }) => node)).toEqual(['a'])
    driver.now += 200
    const [alone, ...more] = driver.assign()
    expect([alone?.node, more]).toEqual(['b', []])
    driver.now += 500
    driver.commit(alone!, 'x')
    expect(driver.assign().filter(({ node }) => node === 'b')).toHaveLength(5)
  })

  it("CMP-3 RTE-1 spreads a task's replicas over different operators regardless of their nodes' scores", () => {
    const driver = new CoordinatorDriver({ f: 1 })
    for (const [i, name] of NAMES.entries()) {
      driver.feed({
        ...{ type: 'offered', node: name as NodeId, consent: 'c', consentExpires: driver.now + 1e7 },
        // The better half belongs to one person.
        operator: (i >= 10 ? 'one person' : name) as NodeId,
        ...{ reputation: 1, slots: 1, queue: 8, replaces: null },
      })
    }
    const effects = driver.feed({ type: 'assign', entropy: 'any', route })
    const theirs = effects.filter((effect) => effect.type === 'assign' && NAMES.indexOf(effect.node) >= 10)
    expect(theirs).toHaveLength(1)
  })
})

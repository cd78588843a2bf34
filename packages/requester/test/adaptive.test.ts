import type { NodeId } from '@askee/core'
import { chooseCaseCount } from '@askee/core/testing'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { soleLeaseOf } from '../src/coordinator/state/task.ts'
import { isProvisional } from '../src/coordinator/verification/provisional.ts'
import { CoordinatorDriver, type Lease } from './support/coordinator-driver.ts'
import {
  type CrowdInit,
  type CrowdNodeBehavior,
  createTwentyNodeBehaviors,
  simulateCrowd,
} from './support/crowd.ts'

/** Generates pools with at most f colluding cheaters of the given kinds. */
function crowds(
  behaviors: readonly CrowdNodeBehavior[],
  provisional: readonly number[],
): fc.Arbitrary<CrowdInit> {
  return fc.integer({ min: 1, max: 2 }).chain((f) =>
    fc.record({
      seed: fc.nat(),
      f: fc.constant(f),
      nodes: fc
        .tuple(
          fc.array(fc.constantFrom(...behaviors), { minLength: 1, maxLength: f }),
          fc.integer({ min: 2 * f + 1, max: 12 }),
        )
        .map(([bad, honest]): CrowdNodeBehavior[] => [
          ...bad,
          ...Array<CrowdNodeBehavior>(honest).fill('honest'),
        ]),
      campaigns: fc.array(fc.integer({ min: 1, max: 150 }), { minLength: 1, maxLength: 4 }),
      provisional: fc.constantFrom(...provisional),
      lies: fc.constantFrom(0.01, 0.1, 0.5),
    }),
  )
}

/** Creates a coordinator with `count` tasks and one trusted node. The node has returned `answers` unreplicated results. */
function answeredAlone(answers: number, count = 2): CoordinatorDriver {
  const drivers = ['a secret', 'another', 'a third'].map((secret) => {
    const driver = new CoordinatorDriver({ count, adaptive: { secret, provisional: 9 } })
    driver.join('a')
    driver.vote(driver.assign('a').slice(0, answers), () => 'right')
    return driver
  })
  // Some secrets select a result for a spot check immediately.
  return drivers.find(({ state }) =>
    state.tasks.slice(0, answers).every((task) => isProvisional(state, task)),
  )!
}

describe('adaptive replication', () => {
  it('CMP-19 fills all slots of untrusted nodes whose tasks are long', () => {
    const driver = new CoordinatorDriver({ count: 20, adaptive: { secret: 'secret', provisional: 9 } })
    for (const name of 'abc') {
      const node = name as NodeId
      const terms = {
        consent: 'c',
        consentExpires: Number.MAX_SAFE_INTEGER,
        reputation: 1,
        slots: 6,
        queue: 6,
      }
      driver.feed({ type: 'offered', node, operator: node, ...terms, replaces: null })
    }
    const first = driver.assign()
    expect([first.length, driver.assign().length]).toEqual([9, 0])
    for (const { node, lease } of first)
      driver.feed({ type: 'advanced', node, lease, cpuTime: 5000, fuel: '1' })
    expect(driver.assign()).toHaveLength(9)
  })

  it('CMP-5 accepts no wrong result from up to f cheaters, including those that start cheating only once they are trusted', async () => {
    await fc.assert(
      fc.property(crowds(['liar', 'colluder', 'turncoat'], [0, 5, 1000]), (init) => {
        const { wrong, undecided, honestAccused } = simulateCrowd(init)
        expect({ wrong, undecided, honestAccused }).toEqual({ wrong: 0, undecided: 0, honestAccused: 0 })
      }),
      { numRuns: chooseCaseCount(12, 30) },
    )
  })

  it('CMP-5 accepts no wrong result from f faulty nodes when unreplicated results are disabled', async () => {
    await fc.assert(
      fc.property(crowds(['colluder', 'turncoat', 'sneak'], [0]), (init) => {
        const { wrong, provisional } = simulateCrowd(init)
        expect({ wrong, provisional }).toEqual({ wrong: 0, provisional: 0 })
      }),
      { numRuns: chooseCaseCount(12, 30) },
    )
  })

  it('CMP-5 never has more provisional results at once than the `provisional` option allows', async () => {
    await fc.assert(
      fc.property(crowds(['turncoat', 'sneak'], [1, 7]), (init) => {
        expect(simulateCrowd(init).provisional).toBeLessThanOrEqual(init.provisional as number)
      }),
      { numRuns: chooseCaseCount(12, 30) },
    )
  })

  it('CMP-5 recomputes the unreplicated results of a node that leaves or loses trust', () => {
    for (const trusted of [['a'], []]) {
      const driver = answeredAlone(1)
      driver.restart()
      expect(isProvisional(driver.state, driver.task())).toBe(true)
      driver.feed({ type: 'departed', node: 'a' as NodeId, reason: 'disconnected' })
      driver.join('b')
      driver.sweep(trusted.length === 0 ? 0 : 10_000)
      const check = driver.assign(...trusted).find(({ task }) => task === 0)
      expect(check?.node).toBe('b')
      driver.vote([check!], () => 'right')
      expect(driver.task().outcome?.kind).toBe('accepted')
    }
  })

  it('CMP-12 spot-checks one of the first four unreplicated results of every node, at a secret position', () => {
    const positions = Array.from({ length: 40 }, (_, seed) => {
      const secret = `secret ${seed}`
      const driver = new CoordinatorDriver({
        count: 4,
        adaptive: { secret, provisional: 9 },
        referee: { secret, share: 0.03 },
      })
      driver.join('a')
      for (let round = 0; round < 4; round++) driver.vote(driver.assign('a'), () => 'right')
      return driver.state.tasks.findIndex(({ review }) => review.isSpotChecked)
    })
    expect(new Set(positions)).toEqual(new Set([0, 1, 2, 3]))
  })

  it('M-2 CMP-5 spot-checks only one result of a batch that was assigned and committed together', () => {
    const driver = answeredAlone(2)
    driver.join('b')
    driver.sweep(10_000)
    const checks = driver.assign('a')
    expect(checks).toMatchObject([{ node: 'b', task: 1 }])
    driver.vote(checks, () => 'right')
    driver.assign('a')
    expect(driver.state.tasks.map(({ outcome }) => outcome?.kind)).toEqual(['accepted', 'accepted'])
  })

  it('M-2 CMP-4 replaces a disconnected trusted node with just one other node', () => {
    const begin = (): { driver: CoordinatorDriver; lost: Lease; next: Lease } => {
      const driver = new CoordinatorDriver({ adaptive: { secret: 'a secret', provisional: 9 } })
      driver.join('a')
      const [lost] = driver.assign('a', 'b', 'c')
      driver.feed({ type: 'departed', node: 'a' as NodeId, reason: 'disconnected' })
      for (const name of ['b', 'c']) driver.join(name)
      const given = driver.assign('a', 'b', 'c')
      expect(given).toHaveLength(1)
      return { driver, lost: lost!, next: given[0]! }
    }
    const alone = begin()
    alone.driver.vote([alone.next], () => 'right')
    expect(isProvisional(alone.driver.state, alone.driver.task())).toBe(true)
    const { driver, lost, next } = begin()
    driver.feed({ type: 'returned', node: 'a' as NodeId, leases: [lost.lease] })
    driver.vote([lost, next], () => 'right')
    expect(driver.task()).toMatchObject({ replicas: 2, outcome: { kind: 'accepted' } })
  })

  it('CMP-5 spot-checks at least one of any ten consecutive results of a trusted node', () => {
    for (const secret of ['a secret', 'another', 'a third']) {
      const driver = new CoordinatorDriver({ count: 80, adaptive: { secret, provisional: 1000 } })
      driver.join('a')
      let answers = ''
      while (answers.length < 80) {
        const leases = driver.assign('a')
        driver.vote(leases, () => 'right')
        for (const { lease, task } of leases) answers += soleLeaseOf(driver.task(task)) === lease ? 'a' : 'c'
      }
      expect(answers).not.toMatch(/a{10}/)
      expect(answers).toMatch(/a{5}/)
    }
  })

  it.each([
    {
      how: 'at the deadline',
      end: (driver: CoordinatorDriver) => driver.sweep(3_600_000),
      other: 'undecidable',
    },
    {
      how: 'when the campaign is cancelled',
      end: (driver: CoordinatorDriver) => driver.feed({ type: 'cancelled', reason: '' }),
      other: 'undecidable',
    },
    {
      how: 'when no new task is left and other nodes are slow',
      end: (driver: CoordinatorDriver) => {
        driver.sweep(60_000)
        driver.assign('a')
      },
      other: undefined,
    },
  ])(
    'CMP-5 needs only one confirmed later result from a node to accept its unreplicated result $how',
    ({ end, other }) => {
      const driver = answeredAlone(2, 3)
      driver.assign('a')
      driver.feed({ type: 'departed', node: 'a' as NodeId, reason: 'disconnected' })
      driver.join('b')
      driver.sweep(10_000)
      driver.vote(
        driver.assign('a').filter(({ task }) => task === 1),
        () => 'right',
      )
      driver.restart()
      expect(driver.state.tasks.map(({ outcome }) => outcome?.kind)).toEqual([
        undefined,
        'accepted',
        undefined,
      ])
      end(driver)
      const outcomes = driver.state.tasks.map(({ outcome }) => outcome?.kind)
      expect(outcomes).toEqual(['accepted', 'accepted', other])
    },
  )

  it('M-2 CMP-4 needs fewer than 1.2 replicas per result over many short campaigns, despite silent and crashing nodes', () => {
    const nodes: CrowdNodeBehavior[] = [
      'silent',
      'silent',
      'crasher',
      ...createTwentyNodeBehaviors().slice(3),
    ]
    const campaigns = Array<number>(8).fill(250)
    const { replicas, results, undecided } = simulateCrowd({
      seed: 1,
      f: 1,
      nodes,
      campaigns,
      provisional: 1000,
    })
    expect(undecided).toBe(0)
    expect(replicas / results).toBeLessThan(1.2)
  })
})

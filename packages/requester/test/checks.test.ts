import type { NodeId } from '@askee/core'
import { describe, expect, it } from 'vitest'
import type { CoordinatorEffect } from '../src/coordinator/state/events.ts'
import type { CoordinatorConfig } from '../src/coordinator/state/state.ts'
import type { CheckerVerdict } from '../src/coordinator/state/types.ts'
import { CoordinatorDriver, type Lease, outputDigestOf } from './support/coordinator-driver.ts'

const CHECK = outputDigestOf('the checker')

function campaign(names: string, config: Partial<CoordinatorConfig> = {}): CoordinatorDriver {
  const driver = new CoordinatorDriver({ check: CHECK, ...config })
  for (const name of names) driver.join(name)
  return driver
}

/** Submits a node's result and the checker's verdict on it. */
function answer(driver: CoordinatorDriver, lease: Lease, output: string, verdict: CheckerVerdict): void {
  driver.commit(lease, output)
  expect(checksOf(driver.reveal(lease, output))).toEqual([lease.lease])
  feedVerdict(driver, lease, verdict)
}

function feedVerdict(
  driver: CoordinatorDriver,
  { lease, node }: Lease,
  verdict: CheckerVerdict,
  remark = '',
): void {
  driver.feed({ type: 'checked', node, lease, verdict, remark })
}

function checksOf(effects: readonly CoordinatorEffect[]): string[] {
  return effects.filter((effect) => effect.type === 'check').map(({ lease }) => lease)
}

/** Assigns the next lease, after any backoff. */
function next(driver: CoordinatorDriver): Lease | undefined {
  driver.now += 60_000
  return driver.assign()[0]
}

describe('a campaign with a checker', () => {
  it('CMP-7 accepts a result from a single node once it passes the checker', () => {
    const driver = campaign('abc', { count: 3 })
    const leases = driver.assign()
    expect(leases.map(({ task }) => task)).toEqual([0, 1, 2])
    for (const lease of leases) answer(driver, lease, 'right', 'right')
    expect(driver.state.tasks.map(({ outcome }) => outcome)).toMatchObject(
      Array(3).fill({ kind: 'accepted', checked: true }),
    )
    expect(driver.state).toMatchObject({ phase: 'finished', accusations: [] })
  })

  it('CMP-7 accepts no result before it is checked, even after a restart', () => {
    const driver = campaign('a')
    const lease = next(driver)!
    driver.commit(lease, 'an answer')
    driver.reveal(lease, 'an answer')
    expect(driver.task().outcome).toBeNull()
    driver.restart()
    expect(checksOf(driver.feed({ type: 'resumed' }))).toEqual([lease.lease])
    feedVerdict(driver, lease, 'right')
    expect(driver.task().outcome).toMatchObject({ kind: 'accepted', checked: true })
  })

  it("CMP-7 accuses the sender of a rejected result only after another node's result passes the checker", () => {
    const driver = campaign('ab')
    const first = next(driver)!
    answer(driver, first, 'a lie', 'wrong')
    expect(driver.state.accusations).toEqual([])
    const second = next(driver)!
    expect(second.node).not.toBe(first.node)
    answer(driver, second, 'right', 'right')
    expect(driver.state.accusations).toMatchObject([{ node: first.node, offence: 'wrong-result' }])
    expect(driver.state.credit).toEqual({ [second.node]: '5' })
  })

  it('CMP-4 CMP-7 still uses a node whose result was rejected when all other nodes are quarantined', () => {
    const driver = campaign('ab', { count: 2 })
    const [first, second] = driver.assign() as [Lease, Lease]
    answer(driver, first, 'a lie', 'wrong')
    driver.feed({ type: 'lost', losses: [{ ...second, reason: 'compute/killed' }] })
    driver.now += 60_000
    const stopped = new Set([second.node])
    const effects = driver.feed({ type: 'assign', entropy: 'more', stopped })
    const given = effects.filter(({ type }) => type === 'assign')
    expect(given).toMatchObject([{ node: first.node, task: second.task }])
  })

  it('CMP-7 ends without blaming any node when the checker rejects every result', () => {
    for (const verdict of ['wrong', 'none'] as const) {
      const driver = campaign('abcd', { f: 0, count: 50 })
      const leases = driver.assign()
      const begun = driver.state.nextFresh
      for (let lease = leases.shift(); driver.state.phase === 'running'; lease = leases.shift()) {
        answer(driver, lease!, 'right', verdict)
        driver.now += 60_000
        leases.push(...driver.assign())
      }
      expect(driver.state.tasks.filter(({ replicas }) => replicas > 0)).toHaveLength(begun)
      expect(driver.state).toMatchObject({
        phase: 'cancelled',
        cancelled: expect.stringContaining('finds none of 3 answers right'),
        accusations: [],
      })
    }
  })

  it('CMP-7 does not blame a node for a different result that also passes the checker', () => {
    const driver = campaign('ab')
    const late = next(driver)!
    driver.commit(late, 'seven')
    driver.feed({ type: 'lost', losses: [{ ...late, reason: 'mesh/unreachable' }] })
    const quick = next(driver)!
    driver.feed({ type: 'returned', node: late.node, leases: [late.lease] })
    answer(driver, quick, 'three', 'right')
    expect(checksOf(driver.reveal(late, 'seven'))).toEqual([late.lease])
    feedVerdict(driver, late, 'right')
    expect(driver.state).toMatchObject({ phase: 'finished', accusations: [] })
    expect(Object.keys(driver.state.credit)).toEqual(expect.arrayContaining([late.node, quick.node]))
  })

  it('CMP-7 assigns the last task to one more node when its first node does not respond', () => {
    const driver = campaign('abc', { count: 2 })
    const [first, silent] = driver.assign() as [Lease, Lease]
    driver.now += 1000
    answer(driver, first, 'right', 'right')
    const rebalance = (after: number): Lease[] => {
      driver.sweep(after)
      driver.restart()
      const effects = driver.feed({ type: 'assign', entropy: `${driver.now}`, rebalances: true })
      return effects.filter((effect) => effect.type === 'assign')
    }
    expect(rebalance(29_000)).toEqual([])
    const [second, ...more] = rebalance(1000)
    expect([second?.task, more]).toEqual([silent.task, []])
    expect(second?.node).not.toBe(silent.node)
    expect(rebalance(10_000)).toEqual([])
    answer(driver, second!, 'right', 'right')
    expect(driver.state).toMatchObject({ phase: 'finished', accusations: [] })
  })

  it('CMP-7 ignores a verdict that is a duplicate or names the wrong node', () => {
    const driver = campaign('ab')
    const lease = next(driver)!
    driver.commit(lease, 'a lie')
    driver.reveal(lease, 'a lie')
    feedVerdict(driver, { ...lease, node: 'b' as NodeId }, 'right')
    if (lease.node !== 'b') expect(driver.task().outcome).toBeNull()
    feedVerdict(driver, lease, 'wrong')
    feedVerdict(driver, lease, 'right')
    expect(driver.task().outcome).toBeNull()
  })
})

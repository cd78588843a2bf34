import type { NodeId } from '@askee/core'
import { DAY, HOUR, MINUTE } from '@askee/core/units'
import { describe, expect, it } from 'vitest'
import { computeVerificationStats } from '../src/coordinator/confidence.ts'
import { observationForLostLease } from '../src/coordinator/state/blame.ts'
import { REFEREED } from './support/adversary.ts'
import { BufferedDriver } from './support/buffered-driver.ts'
import type { Lease } from './support/coordinator-driver.ts'
import { finishRefereeRun } from './support/refereed.ts'

const namesOf = (count: number): string[] => Array.from({ length: count }, (_, i) => `n${i}`)

/** Marks the first task as drawn for an audit by a volunteer. */
function requireAudit(driver: BufferedDriver): void {
  const task = driver.task()
  Object.assign(task, { needsAuditor: true, review: { ...task.review, audit: 'volunteer' } })
}

describe("a volunteer's buffer", () => {
  it('CMP-13 holds 16 hours of work, unless the volunteer has no buffer', () => {
    const driver = new BufferedDriver('a', { count: 100 })
    driver.arrive('tab', ['long-tasks'])
    driver.start().now += HOUR
    driver.finish(driver.held('a').slice(0, 2))
    driver.round()
    expect([driver.held('a').length, driver.held('tab').length]).toEqual([17, 2])
  })

  it('CMP-13 holds only the tasks that can finish before the consent expires, and grows with a renewal', () => {
    const driver = new BufferedDriver('', { count: 100 })
    driver.arrive('a', undefined, 11.5 * HOUR)
    driver.start().now += HOUR
    driver.finish(driver.held('a').slice(0, 2))
    driver.round()
    expect(driver.held('a')).toHaveLength(10)
    driver.arrive('a')
    driver.round()
    expect(driver.held('a')).toHaveLength(17)
  })

  it('CMP-13 is not filled beyond what the volunteer refused', () => {
    const driver = new BufferedDriver('a', { count: 100 }).start()
    for (const lease of driver.held('a').slice(3)) driver.lose(lease, 'consent/storage')
    expect(driver.round(MINUTE)).toEqual([])
  })

  it('CMP-19 counts no replica for a lease that moves before it has started', () => {
    const driver = new BufferedDriver('a', { count: 3 }).start()
    driver.arrive('b')
    expect(driver.round(MINUTE)).toMatchObject([{ node: 'b' }])
    expect(driver.state.tasks.map(({ replicas }) => replicas)).toEqual([1, 1, 1])
  })

  it('CMP-19 keeps its size when a proven volunteer’s long tasks fail', () => {
    const driver = new BufferedDriver('', { count: 100, wallTime: HOUR })
    driver.arrive('a', undefined, undefined, 4)
    driver.start().now += HOUR
    driver.finish(driver.held('a').slice(0, 1))
    driver.round()
    const { length } = driver.held('a')
    for (const lease of driver.held('a').slice(0, 3)) driver.lose(lease, 'fault/wall-time')
    driver.round()
    expect(driver.held('a')).toHaveLength(length)
  })

  it('CMP-15 shrinks when a proven volunteer reports a failure at once', () => {
    const driver = new BufferedDriver('a', { count: 100 })
    driver.start().now += HOUR
    driver.finish(driver.held('a').slice(0, 1))
    const [lease] = driver.round() as [Lease]
    driver.advance(lease, 1)
    driver.lose(lease, 'fault/host-memory')
    expect(driver.round()).toEqual([])
  })

  it('CMP-19 is not recalled for a node whose own lease waits, whatever slots it claims', () => {
    const driver = new BufferedDriver('a', { count: 8 }).start()
    driver.arrive('b', undefined, undefined, 4)
    const waiting = driver.round(MINUTE).map(({ lease }) => lease)
    for (const lease of driver.held('b').slice(1)) driver.lose(lease, 'undelivered')
    driver.feed({ type: 'queue-changed', node: 'b' as NodeId, waiting, started: [], isPaused: false })
    driver.finish(driver.assign())
    expect(driver.held('b')).toHaveLength(1)
    const effects = driver.feed({ type: 'assign', entropy: 'last', rebalances: true })
    expect(effects.filter(({ type }) => type === 'recall')).toEqual([])
  })

  it('CMP-14 is recalled at once for a crowd that arrives later', () => {
    const names = namesOf(1000)
    const driver = new BufferedDriver(names.slice(0, 20), { count: 1000, wallTime: MINUTE }).start()
    expect(driver.state.nextFresh).toBe(1000)
    for (const name of names.slice(20)) driver.arrive(name)
    driver.round(2000)
    expect(names.filter((name) => driver.held(name).length !== 1)).toEqual([])
  })

  it('CMP-14 is cut back to its fair share, although no slot is idle', () => {
    const driver = new BufferedDriver('a', { count: 24 }).start()
    driver.now += HOUR
    driver.finish(driver.held('a').slice(0, 2))
    driver.round()
    expect(driver.held('a')).toHaveLength(17)
    for (const name of 'bcd') driver.arrive(name)
    driver.round(MINUTE)
    expect(driver.held('a')).toHaveLength(6)
  })

  it('CMP-14 is not recalled for 30 seconds if it is only a spare lease', () => {
    const driver = new BufferedDriver('a', { count: 2 })
    driver.round()
    driver.arrive('b')
    expect([driver.round(29_000).length, driver.round(1000).length]).toEqual([0, 1])
  })

  it('CMP-14 gets backup replicas if the volunteer ignores the recall', () => {
    const driver = new BufferedDriver('a', { count: 3 }).start()
    driver.finish(driver.held('a').slice(0, 1), 5000)
    driver.arrive('b')
    expect(driver.round(MINUTE, { obeysRecalls: false })).toEqual([])
    expect(driver.round(MINUTE, { obeysRecalls: false }).map(({ node }) => node)).toContain('b')
  })

  it('CMP-13 stays with an absent volunteer, without blame, for three days while the others have work', () => {
    const driver = new BufferedDriver('ab', { count: 100 }).start()
    const losses = driver.disconnect('a').filter((effect) => effect.type === 'lease-lost')
    expect(new Set(losses.map(({ reason }) => observationForLostLease(reason)))).toEqual(new Set([undefined]))
    driver.restart()
    driver.sweep(2 * DAY)
    expect(driver.state.retry.size).toBe(0)
    driver.sweep(DAY)
    expect(driver.state.retry.size).toBe(losses.length)
  })

  it('CMP-13 yields results that count even after an idle volunteer took over', () => {
    const driver = new BufferedDriver('a', { count: 1 }).start()
    const leases = driver.held('a')
    driver.disconnect('a')
    driver.arrive('b')
    driver.advance(driver.round(MINUTE)[0] as Lease, HOUR)
    driver.feed({ type: 'returned', node: 'a' as NodeId, leases: leases.map(({ lease }) => lease) })
    driver.sweep(1000)
    driver.finish(leases)
    expect([driver.state.phase, Object.keys(driver.state.credit)]).toEqual(['finished', ['a']])
  })

  it('CMP-14 is recalled while the campaign is held, which does not expire it', () => {
    const driver = new BufferedDriver('a', { count: 100 }).start()
    driver.feed({ type: 'scheduled', isHeld: true })
    driver.restart()
    expect(driver.round(8 * DAY)).toEqual([])
    expect(driver.held('a')).toHaveLength(1)
    driver.feed({ type: 'scheduled', isHeld: false })
    expect(driver.round(HOUR)).not.toEqual([])
  })
})

describe.for([{ type: 'slept', span: 8 * DAY }, { type: 'resumed' }] as const)(
  'a requester that has $type after eight days',
  (event) => {
    it('CMP-13 assigns nothing twice while its volunteers reconnect', () => {
      const driver = new BufferedDriver('ab', { count: 10 }).start()
      driver.now += 8 * DAY
      driver.feed(event)
      driver.disconnect('b')
      driver.finish(driver.held('a'))
      expect(driver.round(5 * MINUTE)).toEqual([])
      driver.finish(driver.held('b'))
      expect(driver.state.phase).toBe('finished')
    })

    it('CMP-19 backs up a starved replica as soon as it reports again', () => {
      const driver = new BufferedDriver('a', { count: 1 }).start()
      driver.arrive('b')
      driver.now += 8 * DAY
      driver.feed(event)
      expect(driver.round(MINUTE)).toEqual([])
      driver.advance(driver.held('a')[0] as Lease, HOUR)
      expect(driver.round()).toMatchObject([{ node: 'b' }])
    })

    it.for([
      ['at once if every volunteer is present', { taskTime: HOUR, isAbsent: false }, { task: 0 }],
      ['at once if the tasks are short', { taskTime: 2000, isAbsent: true }, { task: 0 }],
      ['no long task while a volunteer may reconnect', { taskTime: HOUR, isAbsent: true }, undefined],
    ] as const)('CMP-19 lets the referee audit %s', ([, { taskTime, isAbsent }, run]) => {
      const driver = new BufferedDriver('a', { ...REFEREED, count: 1 }).start()
      if (isAbsent) {
        driver.arrive('b')
        driver.disconnect('b')
      }
      Object.assign(driver.state, { turnarounds: [taskTime] })
      requireAudit(driver)
      driver.now += 8 * DAY
      driver.feed(event)
      driver.finish(driver.held('a'))
      expect([driver.task().status, driver.state.referee.running]).toEqual(['open', run])
    })

    it('CMP-13 does not give up a task that was waiting for another volunteer', () => {
      const driver = new BufferedDriver('ab', { count: 1 })
      driver.disconnect('b')
      driver.lose(driver.round()[0] as Lease, 'fault/wall-time')
      driver.sweep(MINUTE)
      driver.now += 8 * DAY
      driver.feed(event)
      driver.sweep(HOUR)
      expect(driver.task().status).toBe('open')
    })
  },
)

describe('the end of a campaign', () => {
  const audited = (share: number) => ({ f: 1, assurance: 'audited', referee: { secret: 's', share } })

  it('CMP-14 backs up a long task on a faster machine, from the agreed checkpoint', () => {
    const driver = new BufferedDriver('ab', { ...audited(0), f: 0, count: 2 }).start()
    const [slow] = driver.held('b') as [Lease]
    driver.now += HOUR
    driver.advance(slow, HOUR / 2)
    Object.assign(driver.state.nodes['a' as NodeId] ?? {}, { speed: 1 })
    driver.finish(driver.held('a'))
    const checkpoint = { index: 'x' as never, fuel: '1', cpuTime: HOUR, bytes: 1, authors: null }
    driver.feed({ type: 'checkpoint-stored', task: slow.task, checkpoint })
    expect(driver.round(HOUR - MINUTE)).toEqual([])
    const backups = driver.round(2 * MINUTE)
    expect(driver.task(slow.task).checkpoints.resumers).toEqual(['a'])
    driver.finish(backups)
    expect([driver.state.phase, driver.state.nodes[slow.node]?.strikes]).toEqual(['finished', 0])
  })

  it('CMP-14 backs up the only task if it gets little CPU time', () => {
    const driver = new BufferedDriver('abc', { count: 1 }).start()
    expect([
      driver.round(9 * MINUTE).length,
      driver.round(MINUTE).length,
      driver.round(MINUTE).length,
    ]).toEqual([0, 1, 0])
  })

  it("CMP-14 asks for a backup's answer without waiting for the replica that it replaced", () => {
    const driver = new BufferedDriver('a', { count: 1 }).start()
    driver.arrive('b')
    const [backup] = driver.round(10 * MINUTE) as [Lease]
    expect(driver.commit(backup, 'right')).toContainEqual({ type: 'reveal', node: 'b', lease: backup.lease })
  })

  /** Finishes the only task on two nodes, and returns its audit, which waits for the slot of a third. */
  function startAudit(): { driver: BufferedDriver; audit: Lease } {
    const driver = new BufferedDriver('ab', { ...audited(0), count: 1 }).start()
    driver.arrive('busy')
    requireAudit(driver)
    driver.finish([...driver.held('a'), ...driver.held('b')])
    const audit = driver.round()[0] as Lease
    driver.feed({
      type: 'queue-changed',
      node: audit.node,
      started: [],
      waiting: [audit.lease],
      isPaused: false,
    })
    return { driver, audit }
  }

  it('CMP-15 leaves an audit with the busy node that was drawn, although another is idle', () => {
    const { driver, audit } = startAudit()
    driver.arrive('idle')
    expect([driver.round(5 * MINUTE), driver.held('busy')]).toEqual([
      [],
      [expect.objectContaining({ lease: audit.lease })],
    ])
  })

  it('CMP-15 replaces the lost backup of a slow auditor', () => {
    const { driver, audit } = startAudit()
    driver.advance(audit, 1000)
    driver.arrive('c')
    const [backup] = driver.round(HOUR) as [Lease]
    driver.lose(backup, 'compute/queued')
    expect(driver.round(MINUTE)).toHaveLength(1)
  })

  /** Runs 100 tasks of an hour on enough idle nodes. The replicas return `output`; auditors are honest and finish first. */
  function runOneWave(output: string): BufferedDriver {
    const names = namesOf(250)
    const driver = new BufferedDriver(names, { ...audited(0.1), count: 100 }).start()
    const all = names.flatMap((name) => driver.held(name))
    const auditors = all.filter(({ lease }) => driver.state.leases.get(lease)?.isAuditor)
    const replicas = all.filter((lease) => !auditors.includes(lease))
    driver.now += HOUR
    finishRefereeRun(driver, HOUR)
    driver.finish(auditors)
    driver.finish(replicas, HOUR, output)
    return driver
  }

  it('CMP-14 runs the audits of long tasks beside their replicas', () => {
    const { state } = runOneWave('right')
    expect(state.phase).toBe('finished')
    expect(computeVerificationStats(state)?.audited).toBeGreaterThan(3)
  })

  it('CMP-3 exposes unanimous lies by those audits', () => {
    const { state } = runOneWave('wrong')
    expect(state.accusations).not.toEqual([])
    expect(state.tasks.filter(({ review }) => review.hasFailedAudit).length).toBeGreaterThan(3)
  })

  it('CMP-3 waits for the last replica of a strict task that an early draw spared', () => {
    const driver = new BufferedDriver('abcd', { f: 1, referee: { secret: 's', share: 0 }, count: 40 })
    const last = (): Lease[] =>
      [...'abcd'].flatMap((name) => driver.held(name)).filter(({ task }) => task === 39)
    for (let round = 0; round < 100; round++) driver.finish(driver.round(1).filter(({ task }) => task !== 39))
    Object.assign(driver.state, { turnarounds: [HOUR] })
    const liars = last()
    for (const lease of liars) driver.advance(lease, 10 * MINUTE)
    expect([liars.length, driver.round(10 * MINUTE).length]).toEqual([2, 1])
    driver.finish(liars, 10 * MINUTE, 'wrong')
    expect(driver.task(39).status).toBe('open')
  })
})

describe('a task that failed on one node, and waits on another that is busy with other work', () => {
  it('CMP-15 stays open for four time limits, but not for the half day that an absent node gets', () => {
    const driver = new BufferedDriver(['failing', 'busy'], { f: 1 })
    driver.round(MINUTE)
    const waiting = driver.held('busy').map(({ lease }) => lease)
    driver.feed({ type: 'queue-changed', node: 'busy' as NodeId, started: [], waiting, isPaused: false })
    driver.sweep(8 * HOUR)
    driver.lose(driver.held('failing')[0] as Lease, 'fault/wall-time')
    const statusAfter = (minutes: number): string => {
      for (let i = 0; i < minutes; i += 5) driver.round(5 * MINUTE, { obeysRecalls: false })
      return driver.task().status
    }
    expect(statusAfter(24 * 60)).toBe('open')
    expect(statusAfter(30)).toBe('undecidable')
  })
})

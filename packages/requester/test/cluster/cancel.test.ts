import * as fc from 'fast-check'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { type ChaosNodeBehavior, ChaosSimulation, FAULTY_BEHAVIORS } from '../support/chaos.ts'
import { CoordinatorDriver, type Lease } from '../support/coordinator-driver.ts'
import { Cluster, createCampaignSpec, expectFinished } from './support/cluster.ts'
import { honestTask, neverEndingTask } from './support/function-executor.ts'

const WHY = 'a wrong input'
const CANCELLED = { kind: 'undecidable', reason: 'cancelled by its requester: a wrong input' }

/** Every stage at which a task with replicas on nodes a, b and c can be cancelled. */
const STAGES: readonly (readonly [string, (driver: CoordinatorDriver, leases: readonly Lease[]) => void])[] =
  [
    ['assigned', () => {}],
    ['committed by one node', (driver, [first]) => void driver.commit(first!, 'right')],
    [
      'committed by all nodes',
      (driver, leases) => leases.forEach((lease) => void driver.commit(lease, 'right')),
    ],
    [
      'revealed by one node',
      (driver, leases) => {
        for (const lease of leases) driver.commit(lease, 'right')
        driver.reveal(leases[0]!, 'right')
      },
    ],
    ['in dispute', (driver, leases) => driver.vote(leases, (node) => `only ${node} says so`)],
  ]

describe('campaign cancellation', () => {
  it.each(STAGES)('CMP-4 cancels every lease without a penalty when a task is %s', (_, reach) => {
    const driver = new CoordinatorDriver({ count: 2 })
    for (const name of ['a', 'b', 'c']) driver.join(name)
    const leases = driver.assign()
    reach(
      driver,
      leases.filter(({ task }) => task === 0),
    )
    const held = [...driver.state.leases.values()]
    const effects = driver.feed({ type: 'cancelled', reason: WHY })
    expect(driver.state).toMatchObject({
      phase: 'cancelled',
      cancelled: WHY,
      open: 0,
      accusations: [],
      credit: {},
    })
    expect(driver.state.tasks.map(({ outcome }) => outcome)).toEqual([CANCELLED, CANCELLED])
    const settlements = effects.filter((effect) => effect.type === 'settle')
    expect(
      new Map(settlements.map(({ lease, node, outcome, credit }) => [lease, [node, outcome, credit]])),
    ).toEqual(new Map(held.map(({ id, node }) => [id, [node, 'cancelled', '0']])))
    expect(driver.state.unsettled).toEqual(Object.fromEntries(held.map(({ id }) => [id, expect.anything()])))
    expect(effects.filter(({ type }) => type === 'finished')).toHaveLength(1)
    expect(Object.values(driver.state.nodes).every(({ inFlight }) => inFlight === 0)).toBe(true)
  })

  it('CMP-4 keeps accepted results and credit, whatever events follow', () => {
    const driver = new CoordinatorDriver({ f: 0, count: 2 })
    driver.join('a')
    driver.sweep(3000)
    const [first, second] = driver.assign()
    driver.vote([first!], () => 'right')
    driver.feed({ type: 'cancelled', reason: WHY })
    const after = structuredClone(driver.state)
    expect(after.tasks.map(({ outcome }) => outcome?.kind)).toEqual(['accepted', 'undecidable'])
    expect(after.credit).toEqual({ a: '5' })
    driver.feed({ type: 'cancelled', reason: 'another' })
    driver.join('b')
    driver.assign()
    driver.commit(second!, 'right')
    driver.sweep(4_000_000)
    expect({ ...driver.state, leases: new Map(driver.state.leases), nodes: {}, poolChangedAt: 0 }).toEqual({
      ...after,
      present: new Set(['a', 'b']),
      nodes: {},
      poolChangedAt: 0,
    })
  })

  it('CMP-4 cancels the outstanding reveal of an accepted task without a penalty', () => {
    const driver = new CoordinatorDriver({ count: 2 })
    for (const name of ['a', 'b', 'c']) driver.join(name)
    const voters = driver.assign().filter(({ task }) => task === 0)
    for (const lease of voters) driver.commit(lease, 'right')
    for (const lease of voters.slice(1)) driver.reveal(lease, 'right')
    const late = voters[0]!
    expect(driver.state.leases.get(late.lease)?.stage).toBe('asked')
    const effects = driver.feed({ type: 'cancelled', reason: WHY })
    expect(effects).toContainEqual(
      expect.objectContaining({ type: 'settle', lease: late.lease, outcome: 'cancelled', credit: '0' }),
    )
    expect(driver.state.phase).toBe('cancelled')
    expect(driver.task().outcome?.kind).toBe('accepted')
    expect(driver.state.leases.size).toBe(0)
    expect(driver.state.accusations).toEqual([])
  })

  it('CMP-2 resends undelivered cancellations after a crash', () => {
    const driver = new CoordinatorDriver()
    for (const name of ['a', 'b', 'c']) driver.join(name)
    const leases = driver.assign()
    driver.feed({ type: 'cancelled', reason: WHY })
    driver.feed({ type: 'settled', leases: [leases[0]!.lease] })
    driver.restart()
    expect(driver.state).toMatchObject({ phase: 'cancelled', cancelled: WHY })
    const settlements = driver.feed({ type: 'resumed' }).filter(({ type }) => type === 'settle')
    expect(settlements).toMatchObject(leases.slice(1).map(({ node }) => ({ node, outcome: 'cancelled' })))
  })

  it('CMP-4 has no effect once every task is decided', () => {
    const driver = new CoordinatorDriver({ f: 0 })
    driver.join('a')
    driver.sweep(3000)
    driver.vote(driver.assign(), () => 'right')
    expect(driver.feed({ type: 'cancelled', reason: WHY })).toEqual([])
    expect(driver.state).toMatchObject({ phase: 'finished' })
    expect(driver.state.cancelled).toBeUndefined()
  })

  it('CMP-4 ends a running campaign at once, whatever state it is in', async () => {
    const pool = fc.record({
      f: fc.integer({ min: 0, max: 2 }),
      tasks: fc.integer({ min: 1, max: 5 }),
      nodes: fc.array(fc.constantFrom<ChaosNodeBehavior>('honest', 'slow', 'flaky', ...FAULTY_BEHAVIORS), {
        maxLength: 7,
      }),
      choices: fc.array(fc.nat({ max: 1000 }), { minLength: 1, maxLength: 60 }),
      crashEvery: fc.constantFrom(0, 13),
      engines: fc.constantFrom('any' as const, 'diverse' as const),
    })
    await fc.assert(
      fc.property(pool, fc.nat({ max: 150 }), (init, steps) => {
        const chaos = new ChaosSimulation(init)
        chaos.run(steps)
        const { phase, open } = chaos.state
        const accepted = new Map(chaos.accepted)
        const accused = new Set(chaos.accused)
        chaos.cancel(WHY)
        const decided = phase !== 'running' || open === 0
        expect(chaos.state.cancelled).toBe(decided ? undefined : WHY)
        if (!decided) {
          expect(chaos.state).toMatchObject({ phase: 'cancelled', open: 0 })
          expect([chaos.state.leases.size, chaos.state.retry.size]).toEqual([0, 0])
          expect(chaos.run(300)).toBe(0)
          expect([chaos.accepted, chaos.accused]).toEqual([accepted, accused])
        }
        expect(chaos.journaled()).toEqual(chaos.state)
      }),
      { numRuns: 100 },
    )
  })
})

describe('campaign cancellation over the mesh', () => {
  let cluster: Cluster
  beforeEach(() => {
    cluster = new Cluster()
  })
  afterEach(() => cluster.stop())

  it('CMP-4 stops the running tasks on every worker', async () => {
    const requester = await cluster.requester()
    const workers = await cluster.volunteers(3, neverEndingTask)
    const id = await requester.submit(createCampaignSpec(6))
    const held = () => workers.map(({ worker }) => worker.status().leases.length)
    const runs = () =>
      workers.every(({ worker }) => worker.status().leases.some(({ state }) => state === 'running'))
    await cluster.eventually(runs).toBe(true)
    const waiting = requester.wait(id)
    await requester.cancel(id, WHY)
    expect(await waiting).toMatchObject({ state: 'cancelled', cancelled: WHY, accused: [] })
    await cluster.eventually(held).toEqual([0, 0, 0])
    await Promise.all(workers.map(({ worker, consent }) => worker.untilStopped([consent])))
    expect(requester.list()).toMatchObject([{ id, state: 'cancelled', cancelled: WHY, undecided: 6 }])
    await requester.cancel(id, 'again')
    expect(requester.report(id).cancelled).toBe(WHY)
    // No node is penalized: the same nodes compute the next campaign.
    expect(requester.report(id).volunteers).toMatchObject({ ready: 3, engines: { v8: 3 } })
  })

  it('CMP-2 reaches a disconnected worker after the requester restarts', async () => {
    const journal = 'journal.db'
    const first = await cluster.requester(journal)
    const volunteer = await cluster.volunteer(neverEndingTask)
    const id = await first.submit(createCampaignSpec(1, { f: 0 }))
    const states = () => volunteer.worker.status().leases.map(({ state }) => state)
    await cluster.eventually(states).toEqual(['running'])
    cluster.network.partition([volunteer.id])
    await first.cancel(id, WHY)
    await first.stop()
    await first.mesh.stop()
    expect(states()).toEqual(['running'])
    cluster.network.heal()
    const second = await cluster.requester(journal)
    expect(second.report(id)).toMatchObject({ state: 'cancelled', cancelled: WHY })
    expect((await second.wait(id)).state).toBe('cancelled')
    await cluster.eventually(states).toEqual([])
  })

  it('CMP-4 refuses to cancel a campaign that has ended', async () => {
    const requester = await cluster.requester()
    await cluster.volunteer(honestTask)
    const id = await requester.submit(createCampaignSpec(1, { f: 0 }))
    await expectFinished(requester, id)
    await expect(requester.cancel(id, WHY)).rejects.toMatchObject({ code: 'compute/over' })
    expect(requester.report(id).state).toBe('finished')
    await expect(requester.cancel('00000000' as never, WHY)).rejects.toMatchObject({
      code: 'compute/unknown-campaign',
    })
  })
})

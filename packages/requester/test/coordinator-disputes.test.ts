import type { ProtocolFeature } from '@askee/compute-protocol/features'
import { digestOf, encode, type LeaseId, silentLogger, utf8 } from '@askee/core'
import { VirtualTime } from '@askee/core/testing'
import { describe, expect, it } from 'vitest'
import type { CoordinatorEffect, CoordinatorEvent } from '../src/coordinator/state/events.ts'
import { soleLeaseOf } from '../src/coordinator/state/task.ts'
import { DisputeResolver } from '../src/referee/dispute-resolver.ts'
import { CoordinatorDriver, type Lease, outputDigestOf } from './support/coordinator-driver.ts'

const PROOF = digestOf(utf8('proof'))

function join(
  driver: CoordinatorDriver,
  name: string,
  features: readonly ProtocolFeature[] = ['disputes'],
): void {
  driver.join(name, 'v8', 'c0', features)
}

/** Sets up two nodes with different results for each task, or for the first `answered` tasks. */
function startDispute(
  features?: readonly ProtocolFeature[],
  count = 1,
  answered = count,
): { driver: CoordinatorDriver; leases: Lease[] } {
  const adaptive = { secret: '00', provisional: 0 }
  const driver = new CoordinatorDriver({ adaptive, disputes: true, count })
  for (const name of ['a', 'b']) join(driver, name, features)
  const leases = driver.assign()
  const first = leases.filter(({ task }) => task < answered)
  driver.vote(first, (node) => `of ${node}`)
  return { driver, leases }
}

/** Ends the dispute between two leases, with a fraud proof against each of `liars`. */
function end(driver: CoordinatorDriver, [one, other]: readonly Lease[], liars: readonly Lease[]): void {
  const leases = [one?.lease, other?.lease] as [LeaseId, LeaseId]
  const guilty = liars.map(({ lease }) => ({ lease, proof: PROOF }))
  driver.feed({ type: 'disputed', task: one?.task ?? 0, leases, guilty, silent: [] })
}

function disputesAmong(effects: readonly CoordinatorEffect[]): readonly LeaseId[][] {
  return effects.filter((effect) => effect.type === 'dispute').map(({ leases }) => [...leases])
}

describe('a task of an adaptive campaign', () => {
  it('CMP-5 is assigned to 2f+1 nodes if none is trusted, and to f+1 nodes otherwise', () => {
    const names = ['a', 'b', 'c', 'd']
    const assigned = (...trusted: string[]): number => {
      const driver = new CoordinatorDriver({ adaptive: { secret: '00', provisional: 0 }, count: 1 })
      for (const name of names) join(driver, name)
      return driver.assign(...trusted).length
    }
    expect([assigned(), assigned(...names)]).toEqual([3, 2])
  })
})

describe('a dispute between two results', () => {
  it('CMP-8 leaves the winning result unaccepted until a third node confirms it, even across a restart', () => {
    const { driver, leases } = startDispute()
    const [first, second] = leases as [Lease, Lease]
    driver.restart()
    expect(disputesAmong(driver.feed({ type: 'resumed' }))).toEqual([[first.lease, second.lease]])
    end(driver, leases, [first])
    // A node that refutes a cheater may itself cheat at a later step.
    expect(driver.task().outcome).toBeNull()
    join(driver, 'c')
    driver.vote(driver.assign(), () => `of ${second.node}`)
    expect(driver.task().outcome).toMatchObject({ vote: { output: outputDigestOf(`of ${second.node}`) } })
    expect(driver.state.accusations).toMatchObject([{ node: first.node, proof: PROOF }])
  })

  it("CMP-8 discards a proven cheater's votes in other tasks without another dispute", () => {
    const { driver, leases } = startDispute(undefined, 2)
    const first = leases.filter(({ task }) => task === 0)
    expect(leases).toHaveLength(4)
    end(driver, first, first.slice(0, 1))
    const honest = first[1]?.node
    join(driver, 'c')
    driver.vote(driver.assign(), () => `of ${honest}`)
    expect(driver.state.tasks.map(({ outcome }) => outcome)).toMatchObject([
      { vote: { output: outputDigestOf(`of ${honest}`) } },
      { vote: { output: outputDigestOf(`of ${honest}`) } },
    ])
    expect(driver.state.accusations).toHaveLength(1)
  })

  it("CMP-8 keeps discarding a proven cheater's votes after the cheater offers to work again", () => {
    const { driver, leases } = startDispute(undefined, 2, 1)
    const [first = [], second = []] = [0, 1].map((index) => leases.filter(({ task }) => task === index))
    for (const lease of second) driver.commit(lease, 'the same')
    end(driver, first, first.slice(0, 1))
    join(driver, first[0]?.node ?? '')
    for (const lease of second) driver.reveal(lease, 'the same')
    expect(driver.task(1).outcome).toBeNull()
  })

  it('CMP-8 falls back to voting for all disputed tasks of a node that provides no trace', () => {
    const { driver, leases } = startDispute(undefined, 2)
    const [silent, other] = leases.filter(({ task }) => task === 0) as [Lease, Lease]
    const event = { task: 0, leases: [silent.lease, other.lease], guilty: [] } as const
    driver.feed({ type: 'disputed', ...event, silent: [{ lease: silent.lease, reason: 'no-trace' }] })
    expect(driver.state.tasks.map((task) => task.status === 'open' && task.dispute.kind)).toEqual([
      'none',
      'none',
    ])
    join(driver, 'c')
    driver.vote(driver.assign(), () => `of ${other.node}`)
    expect(driver.state.tasks.map(({ outcome }) => outcome)).toMatchObject(
      Array(2).fill({ vote: { output: outputDigestOf(`of ${other.node}`) } }),
    )
  })

  it('CMP-8 CMP-5 disqualifies a node from unreplicated tasks if the node provides no trace', () => {
    const adaptive = { secret: '00', provisional: 9 }
    const driver = new CoordinatorDriver({ adaptive, disputes: true, count: 9 })
    for (const name of ['a', 'b']) join(driver, name)
    const leases = driver.assign()
    const [one, other] = leases.filter(({ task }) => task === 0) as [Lease, Lease]
    driver.vote([one, other], (node) => `of ${node}`)
    driver.vote(leases.slice(2), () => 'right')
    const silent = [{ lease: one.lease, reason: 'no-trace' }]
    driver.feed({ type: 'disputed', task: 0, leases: [one.lease, other.lease], guilty: [], silent })
    driver.sweep(10_000)
    // It has capacity for one task, and is assigned this one again.
    driver.vote(driver.assign(), (node) => `of ${node}`)
    const alone = (name: string): number => {
      driver.assign(name)
      return driver.state.tasks.filter((task) => soleLeaseOf(task) !== null).length
    }
    expect(alone(one.node)).toBe(0)
    expect(alone(other.node)).toBeGreaterThan(0)
  })

  it('CMP-8 needs f+1 other nodes to agree when both results are refuted', () => {
    const { driver, leases } = startDispute()
    end(driver, leases, leases)
    for (const name of ['c', 'd']) join(driver, name)
    const others = driver.assign()
    expect(others).toHaveLength(2)
    driver.vote(others, () => 'right')
    expect(driver.task().outcome).toMatchObject({ vote: { output: outputDigestOf('right') } })
  })

  it("CMP-8 can start between two replacement nodes after a task's first voter is caught cheating elsewhere", () => {
    const { driver, leases } = startDispute(undefined, 2, 1)
    const first = leases.filter(({ task }) => task === 0)
    const [liar, gone] = leases.filter(({ task }) => task === 1) as [Lease, Lease]
    for (const lease of [liar, gone]) driver.commit(lease, `of ${lease.node}`)
    driver.reveal(liar, `of ${liar.node}`)
    driver.feed({ type: 'lost', losses: [{ ...gone, reason: 'compute/no-lease' }] })
    const lie = first.filter(({ node }) => node === liar.node)
    end(driver, first, lie)
    for (const name of ['c', 'd']) join(driver, name)
    const others = driver.assign().filter(({ task }) => task === 1)
    expect(others).toHaveLength(2)
    driver.vote(others, (node) => `of ${node}`)
    expect(driver.task(1)).toMatchObject({
      outcome: null,
      dispute: { kind: 'running', leases: others.map(({ lease }) => lease) },
    })
  })

  it.each([
    ['the nodes do not support disputes', []],
    ['it is inconclusive', undefined],
  ])('CMP-8 is replaced by a third replica when %s', (_, features) => {
    const { driver, leases } = startDispute(features)
    if (features === undefined) end(driver, leases, [])
    expect(driver.task()).toMatchObject({ wanted: 3 })
    join(driver, 'c')
    driver.vote(driver.assign(), () => 'of a')
    expect(driver.task().outcome).toMatchObject({ vote: { output: outputDigestOf('of a') } })
    expect(driver.state.accusations).toMatchObject([{ node: 'b', offence: 'wrong-result' }])
  })
})

it('CMP-8 delays the next dispute by at most 20 s when neither node provides a trace', async () => {
  const { driver } = startDispute(undefined, 2)
  // The tasks waited in their queues.
  for (const lease of [...driver.state.leases.values()])
    Object.assign(lease, { committedAt: lease.committedAt + 3_600_000 })
  const time = new VirtualTime(0)
  const ended: [after: number, CoordinatorEvent][] = []
  const bytes = utf8('a document')
  const disputing = new DisputeResolver(
    {
      clock: time,
      timers: time,
      logger: silentLogger,
      journal: { document: () => bytes, blob: () => bytes },
      blocks: { sizeOf: async () => undefined },
      mesh: { request: async () => encode({ document: null, state: null }) },
      loop: { post: (_: unknown, event: CoordinatorEvent) => ended.push([time.now(), event]) },
      init: { requestTimeout: 5000, retryFor: 60_000, retryDelay: 1000 },
    } as never,
    () => Promise.reject(new Error('no step is replayed')),
  )
  const signed = { id: PROOF, manifest: { module: PROOF, resources: { fuel: 100n } } }
  const campaign = { signed, inputs: [], state: driver.state, abort: new AbortController() }
  disputing.carryOut(campaign as never, driver.feed({ type: 'resumed' }))
  await time.advance(60_000)
  const { wallTime } = driver.state.config
  expect(ended).toMatchObject([
    [20_000, { type: 'disputed', task: 1, guilty: [], silent: [] }],
    [wallTime + 20_000, { type: 'disputed', task: 0, guilty: [], silent: [{ reason: 'no-trace' }] }],
  ])
})

import type { Digest, NodeId } from '@askee/core'
import { describe, expect, it } from 'vitest'
import { CheckpointVotes } from '../src/coordinator/checkpoint-votes.ts'
import { summarizeTaskFailure } from '../src/coordinator/leases/failures.ts'
import {
  findLostLeases,
  initialLivenessState,
  monitorLease,
  recordHeartbeat,
  renewLease,
} from '../src/coordinator/liveness.ts'
import { observationForLostLease } from '../src/coordinator/state/blame.ts'
import type { CoordinatorEffect } from '../src/coordinator/state/events.ts'
import type { CoordinatorConfig, LeaseRecord } from '../src/coordinator/state/state.ts'
import type { EngineName } from '../src/coordinator/state/types.ts'
import { CoordinatorDriver, type Lease } from './support/coordinator-driver.ts'

const MINUTE = 60_000
const HOUR = 60 * MINUTE
const DAY = 24 * HOUR

class Driver extends CoordinatorDriver {
  constructor(names: readonly string[], config: Partial<CoordinatorConfig> = {}) {
    super({
      wallTime: 8 * HOUR,
      deadline: 90 * DAY,
      ...config,
    })
    for (const name of names) this.arrive(name)
  }

  arrive(name: string, engine?: EngineName): void {
    this.join(name, engine, 'c0', ['long-tasks'])
  }

  rebalance(after: number): Lease[] {
    this.sweep(after)
    return this.feed({ type: 'assign', entropy: `${this.now}`, rebalances: true }).filter(
      (effect) => effect.type === 'assign',
    )
  }

  advance({ lease, node }: Lease, cpuTime: number): readonly CoordinatorEffect[] {
    return this.feed({ type: 'advanced', lease, node, cpuTime, fuel: `${cpuTime}` })
  }

  lose({ lease, node }: Lease, reason: string): readonly CoordinatorEffect[] {
    return this.feed({ type: 'lost', losses: [{ lease, node, reason }] })
  }

  /** Advances time by up to `span`. The nodes that `fails` selects fail each lease, at once or at its time limit. Returns the number of failures. */
  run(span: number, reason: string, fails: (node: string) => boolean = () => true): number {
    let attempts = 0
    for (let passed = 0; passed < span && this.task().outcome === null; passed += 5000) {
      const leases = this.assign().filter(({ node }) => fails(node))
      if (reason === 'fault/wall-time' && leases.length > 0) this.now += this.state.config.wallTime
      for (const lease of leases) {
        attempts++
        this.lose(lease, reason)
      }
      this.sweep(5000)
    }
    return attempts
  }
}

function incidents(effects: readonly CoordinatorEffect[]): unknown[] {
  return effects.flatMap((effect) =>
    effect.type === 'lease-lost' ? [observationForLostLease(effect.reason)] : [],
  )
}

describe('a long task', () => {
  /** Returns how many seconds a one-minute lease lasts when its task reports `gain` ms more CPU time each second. */
  function expiry(gain: number): number {
    const driver = new Driver(['a'], { f: 0, wallTime: 10_000 })
    const [lease] = driver.assign() as [Lease]
    const liveness = initialLivenessState(5000)
    monitorLease(liveness, lease.lease, lease.node, 0, MINUTE)
    for (let second = 1; ; second++) {
      recordHeartbeat(liveness, lease.node, [lease.lease], second * 1000)
      for (const effect of driver.advance(lease, second * gain)) {
        if (effect.type === 'renew') renewLease(liveness, effect.lease, effect.by, second * 1000)
      }
      if (findLostLeases(liveness, second * 1000).length > 0) return second
    }
  }

  it('CMP-4 has its lease renewed only while it makes progress, up to twice its time limit', () => {
    expect(expiry(0)).toBe(60)
    expect(expiry(10)).toBeGreaterThan(1000)
    expect(expiry(1000)).toBe(620)
  })

  it('CMP-4 causes no penalty for a replica that is slow or asleep', () => {
    const driver = new Driver(['a', 'b', 'c', 'd', 'e'], { f: 2 })
    const leases = driver.assign()
    for (const lease of leases) driver.advance(lease, HOUR)
    driver.now += 2 * HOUR
    expect(incidents(driver.lose(leases[4] as Lease, 'silent'))).toEqual([undefined])
    const effects = leases
      .slice(0, 3)
      .flatMap((lease) => [...driver.commit(lease, 'x'), ...driver.reveal(lease, 'x')])
    expect(driver.task()).toMatchObject({ outcome: { kind: 'accepted' }, cpuTime: HOUR })
    expect(incidents(effects)).toEqual([undefined])
    expect(Object.values(driver.state.nodes).map(({ strikes }) => strikes)).toEqual([0, 0, 0, 0, 0])
  })

  it('CMP-4 stays on its original node if that node returns with more progress than its replacement', () => {
    const driver = new Driver(['a'], { f: 0 })
    const [first] = driver.assign() as [Lease]
    driver.arrive('b')
    driver.advance(first, 3 * MINUTE)
    driver.feed({ type: 'departed', node: first.node, reason: 'disconnected' })
    driver.sweep(2 * MINUTE)
    expect(driver.assign()).toEqual([])
    driver.restart()
    driver.sweep(MINUTE)
    const [second] = driver.assign() as [Lease]
    const effects = driver.feed({ type: 'returned', node: first.node, leases: [first.lease] })
    expect(effects).toContainEqual(expect.objectContaining({ lease: second.lease, outcome: 'cancelled' }))
    expect(driver.task().leases).toEqual([first.lease])
  })

  it('CMP-4 keeps a replacement replica that has run for an hour, even when the original node returns', () => {
    const driver = new Driver(['a'], { f: 0 })
    const [first] = driver.assign() as [Lease]
    driver.arrive('b')
    driver.advance(first, 7 * HOUR)
    driver.lose(first, 'silent')
    driver.sweep(10 * MINUTE)
    const [second] = driver.assign() as [Lease]
    driver.advance(second, HOUR)
    driver.feed({ type: 'returned', node: first.node, leases: [first.lease] })
    expect(driver.task().leases).toEqual([first.lease, second.lease])
  })

  it('CMP-4 gets one extra replica on an idle node after running for four times its time limit', () => {
    const driver = new Driver(['slow'], { f: 0, wallTime: MINUTE })
    driver.advance(driver.assign()[0] as Lease, 50)
    driver.arrive('b')
    driver.arrive('c')
    expect(driver.rebalance(4 * MINUTE)).toEqual([])
    const backups = driver.rebalance(1)
    expect(backups).toHaveLength(1)
    expect(driver.rebalance(1)).toEqual([])
    driver.advance(backups[0] as Lease, MINUTE)
    driver.vote(backups, () => 'x')
    expect(driver.task().outcome?.kind).toBe('accepted')
    expect(driver.state.nodes['slow' as NodeId]?.strikes).toBe(0)
  })
})

describe('a campaign that expires only when it stalls', () => {
  it('CMP-1 expires only after no task has made progress for the stall timeout', () => {
    const driver = new Driver(['a'], { f: 0, stallTimeout: HOUR })
    const [lease] = driver.assign() as [Lease]
    for (let turn = 1; turn <= 100; turn++) {
      driver.advance(lease, turn * MINUTE)
      driver.restart()
      driver.sweep(HOUR - 1)
    }
    expect(driver.state.phase).toBe('running')
    driver.sweep(1)
    expect(driver.state.phase).toBe('expired')
  })
})

describe('a task that fails on volunteers', () => {
  it.for([
    { code: 'fault/wall-time', cause: 'time', attempts: 1 },
    { code: 'fault/host-memory', cause: 'memory', attempts: 2 },
    { code: 'wasm/malformed', cause: 'module', attempts: 2 },
    { code: 'fault/child-died', cause: 'engine', attempts: 4 },
  ])(
    'CMP-4 ends with the cause $cause after $attempts attempts of its only volunteer',
    ({ code, cause, attempts }) => {
      const driver = new Driver(['a'], { f: 0 })
      expect(driver.run(2 * MINUTE, code)).toBe(attempts)
      expect(driver.state.phase).toBe('finished')
      expect(summarizeTaskFailure(driver.task())).toMatchObject({ cause, code, volunteers: 1 })
    },
  )

  it('CMP-4 is not tried on every node of a large pool', () => {
    const driver = new Driver(
      Array.from({ length: 50 }, (_, i) => `n${i}`),
      { f: 0, wallTime: MINUTE },
    )
    expect(driver.run(HOUR, 'fault/wall-time')).toBe(14)
    expect(driver.task().outcome?.kind).toBe('undecidable')
  })

  it('CMP-4 is not abandoned after failing on one volunteer while a second volunteer is offline', () => {
    const driver = new Driver(['hostile', 'honest'], { f: 0, wallTime: MINUTE })
    driver.feed({ type: 'departed', node: 'honest' as NodeId, reason: 'disconnected' })
    driver.run(2 * HOUR, 'fault/wall-time')
    driver.arrive('honest')
    driver.vote(driver.assign(), () => 'x')
    expect(driver.task().outcome?.kind).toBe('accepted')
    expect(summarizeTaskFailure(driver.task())).toBeUndefined()
  })

  it('CMP-4 is not abandoned after failing on one volunteer while its replica on a second volunteer is frozen', () => {
    const driver = new Driver(['honest'], { f: 0, wallTime: MINUTE })
    driver.lose(driver.assign()[0] as Lease, 'frozen')
    driver.arrive('hostile')
    expect(driver.run(HOUR, 'fault/wall-time')).toBe(1)
    expect(driver.task().outcome).toBeNull()
  })

  it('WSM-1 waits for an offline agent however many tabs cannot compute it, and blames no tab', () => {
    const driver = new Driver(['a', 'b', 'c', 'd', 'agent'], { f: 0 })
    driver.feed({ type: 'departed', node: 'agent' as NodeId, reason: 'disconnected' })
    const attempts = driver.run(HOUR, 'fault/browser-limit')
    expect(driver.task().outcome).toBeNull()
    expect(attempts).toBe(4)
    expect(observationForLostLease('fault/browser-limit')).toBeUndefined()
    driver.arrive('agent')
    driver.vote(driver.assign(), () => 'x')
    expect(driver.task().outcome?.kind).toBe('accepted')
  })

  it('CMP-4 waits five minutes for a volunteer with more memory before it becomes undecidable', () => {
    const driver = new Driver(['a', 'b', 'c', 'd'], { f: 0 })
    expect(driver.run(4 * MINUTE, 'consent/task-memory')).toBe(4)
    expect(driver.task().outcome).toBeNull()
    expect(summarizeTaskFailure(driver.task())).toMatchObject({ cause: 'volunteer-memory', volunteers: 4 })
    driver.run(2 * MINUTE, 'consent/task-memory')
    expect(driver.task().outcome?.kind).toBe('undecidable')
  })
})

describe('downloading a checkpoint', () => {
  function voting(engines: readonly EngineName[], config: Partial<CoordinatorConfig> = {}) {
    const driver = new Driver([], config)
    for (const [i, engine] of engines.entries()) driver.arrive(`n${i}`, engine)
    driver.assign()
    const votes = new CheckpointVotes()
    const leaseOf = (i: number) =>
      [...driver.state.leases.values()].find(({ node }) => node === `n${i}`) as LeaseRecord
    const report = (i: number, index: string, { fuel = 10n, cpuTime = 5, now = 0 } = {}) =>
      votes.add(driver.state, leaseOf(i), { index: index as Digest, fuel, cpuTime }, now)
    return { votes, leaseOf, report }
  }

  it('CMP-3 requires f+1 distinct nodes to report the same index and fuel', () => {
    const { report } = voting(['v8', 'v8', 'v8'])
    expect(report(0, 'forged')).toBeUndefined()
    expect(report(0, 'forged')).toBeUndefined()
    expect(report(1, 'right')).toBeUndefined()
    expect(report(0, 'right', { fuel: 99n })).toBeUndefined()
    expect(report(0, 'right', { cpuTime: 1e9 })).toEqual({
      index: 'right',
      fuel: 10n,
      cpuTime: 5,
      authors: ['n0', 'n1'],
    })
  })

  it('CMP-7 requires two nodes in a campaign with a checker, even with f = 0', () => {
    const { state } = new Driver([], { f: 0, check: 'checker' as Digest })
    const votes = new CheckpointVotes()
    const checkpoint = { index: 'x' as Digest, fuel: 10n, cpuTime: 5 }
    const report = (node: string) =>
      votes.add(state, { task: 0, node, engine: null } as LeaseRecord, checkpoint, 0)
    expect([report('a'), report('b')]).toEqual([undefined, { ...checkpoint, authors: ['a', 'b'] }])
  })

  it('CMP-3 requires two engines in a diverse campaign', () => {
    const { report } = voting(['v8', 'v8', 'wasmtime'], { engines: 'diverse' })
    expect([report(0, 'x'), report(1, 'x'), report(2, 'x')?.index]).toEqual([undefined, undefined, 'x'])
  })

  it("CON-2 is not repeated from the same node until three times the last download's duration has passed", () => {
    const { report, votes, leaseOf } = voting(['v8'], { f: 0 })
    expect(report(0, 'a')).toBeDefined()
    expect(report(0, 'b', { fuel: 20n, now: 50 })).toBeUndefined()
    votes.downloaded(leaseOf(0), 100)
    expect(report(0, 'c', { fuel: 30n, now: 399 })).toBeUndefined()
    expect(report(0, 'd', { fuel: 40n, now: 400 })).toBeDefined()
  })
})

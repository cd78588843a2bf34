import type { NodeId } from '@askee/core'
import { describe, expect, it } from 'vitest'
import { countVolunteers, describeVolunteerCounts } from '../src/coordinator/leases/volunteers.ts'
import { CoordinatorDriver } from './support/coordinator-driver.ts'

const HOUR = 3_600_000

/** Lets a campaign expire without further volunteers. Returns the explanation of why its first task has no result. */
function causeOf(driver: CoordinatorDriver): string {
  driver.sweep(3000)
  driver.assign()
  driver.sweep(1000)
  driver.sweep(HOUR)
  const { outcome } = driver.task()
  return outcome?.kind === 'undecidable' ? outcome.reason.replace('the deadline passed: ', '') : 'decided'
}

/** Joins a node whose consent ends after `lifetime`. */
function joinUntil(driver: CoordinatorDriver, name: string, lifetime: number): void {
  driver.feed({
    ...{ type: 'offered', node: name as NodeId, consent: 'c', consentExpires: driver.now + lifetime },
    ...{ operator: name as NodeId, reputation: 1, slots: 1, queue: 8, replaces: null },
  })
}

describe('a volunteer on a ten-minute trial', () => {
  it('CMP-3 gets tasks whose time limit is longer than the trial, except in its last minute', () => {
    const driver = new CoordinatorDriver({ f: 0, count: 4, wallTime: HOUR })
    joinUntil(driver, 'beginning', 600_000)
    joinUntil(driver, 'ending', 60_000)
    driver.sweep(3000)
    expect(new Set(driver.assign().map(({ node }) => node))).toEqual(new Set(['beginning']))
  })
})

describe('a quarantined node', () => {
  it('TRU-2 gets no new work even if it is already registered, while other nodes continue', () => {
    const driver = new CoordinatorDriver({ f: 0, count: 4 })
    for (const node of ['a', 'b']) driver.join(node)
    driver.sweep(3000)
    const given = (entropy: string, ...stopped: string[]): (string | undefined)[] =>
      driver
        .feed({ type: 'assign', entropy, stopped: new Set(stopped as NodeId[]) })
        .map((effect) => (effect.type === 'assign' ? effect.node : undefined))
    expect(given('1', 'a', 'b')).toEqual([])
    expect(new Set(given('2', 'a'))).toEqual(new Set(['b']))
    expect(new Set(given('3'))).toEqual(new Set(['a']))
  })
})

describe('the explanation of why a campaign expired', () => {
  it('CMP-3 names the missing engine and the number of volunteers', () => {
    for (const f of [0, 1]) {
      const driver = new CoordinatorDriver({ f, engines: 'diverse' })
      driver.join('a', 'v8')
      expect(causeOf(driver)).toMatch(/^needs an engine other than v8, .*; 1 volunteer is here \(v8 1\)$/)
    }
  })

  it('CMP-3 names the missing engine even if the only volunteer has left', () => {
    const driver = new CoordinatorDriver({ engines: 'diverse' })
    driver.join('a', 'wasmtime')
    driver.feed({ type: 'departed', node: 'a' as NodeId, reason: 'disconnected' })
    expect(causeOf(driver)).toMatch(
      /^needs an engine other than wasmtime, .*; 0 volunteers are here, 1 is gone$/,
    )
  })

  it('CMP-3 does not mention engines if both are present or any engine is allowed', () => {
    const both = new CoordinatorDriver({ engines: 'diverse' })
    both.join('a', 'wasmtime')
    both.join('b', 'v8')
    for (const node of ['a', 'b'] as NodeId[]) both.feed({ type: 'departed', node, reason: 'disconnected' })
    expect(causeOf(both)).toMatch(/^no eligible computer is left: .*; 0 volunteers are here, 2 are gone$/)
    const any = new CoordinatorDriver()
    any.join('a', 'v8')
    any.feed({ type: 'departed', node: 'a' as NodeId, reason: 'disconnected' })
    expect(causeOf(any)).toMatch(/^no eligible computer is left: /)
  })

  it('CMP-3 says when a volunteer’s consent ends before a task could finish, instead of counting the volunteer as gone', () => {
    const driver = new CoordinatorDriver({ wallTime: HOUR })
    joinUntil(driver, 'a', 30_000)
    expect(causeOf(driver)).toMatch(/1 is under a consent that ends before a task could$/)
    expect(countVolunteers(driver.state, driver.now)).toMatchObject({
      ready: 0,
      engines: {},
      ending: 1,
      gone: 0,
    })
  })

  it('CMP-3 counts each volunteer once', () => {
    const driver = new CoordinatorDriver()
    for (const name of ['a', 'b', 'c', 'd']) driver.join(name, name < 'c' ? 'v8' : 'wasmtime')
    driver.feed({ type: 'departed', node: 'd' as NodeId, reason: 'disconnected' })
    Object.assign(driver.state.nodes['a' as NodeId]!, { accused: true })
    const volunteers = countVolunteers(driver.state, driver.now)
    expect(volunteers).toEqual({
      ready: 2,
      engines: { v8: 1, wasmtime: 1 },
      gone: 1,
      accused: 1,
      ending: 0,
      cramped: 0,
      disreputable: 0,
      unattested: 0,
    })
    expect(describeVolunteerCounts(volunteers)).toBe(
      '2 volunteers are here (v8 1, wasmtime 1), 1 is gone, 1 is proven wrong',
    )
  })

  const losing = (driver: CoordinatorDriver, reason: string): void => {
    const losses = driver.assign().map(({ lease, node }) => ({ lease, node, reason }))
    driver.feed({ type: 'lost', losses })
  }

  it('CON-5 CMP-3 is absent while a consent is only suspended: the tasks wait, and finish when the volunteer returns', () => {
    for (const count of [1, 3]) {
      const driver = new CoordinatorDriver({ f: 0, count })
      driver.join('a')
      driver.sweep(3000)
      losing(driver, 'consent/suspended')
      for (let i = 0; i < 4; i++) driver.sweep(HOUR / 10)
      driver.restart()
      driver.sweep(HOUR / 10)
      expect(driver.state.tasks.map(({ outcome }) => outcome)).toEqual(Array(count).fill(null))
      expect(countVolunteers(driver.state, driver.now)).toMatchObject({ ready: 0, gone: 1 })
      driver.join('a')
      driver.sweep(3000)
      for (let i = 0; i < count; i++) driver.vote(driver.assign(), () => 'same')
      expect(driver.state.tasks.map(({ outcome }) => outcome?.kind)).toEqual(Array(count).fill('accepted'))
    }
  })

  it('CON-5 CMP-3 distinguishes a suspended consent from one that was revoked or has expired', () => {
    for (const end of ['consent/suspended', 'consent/revoked', 'consent/expired']) {
      const driver = new CoordinatorDriver({ f: 0 })
      driver.join('a')
      driver.sweep(3000)
      losing(driver, end)
      const why = /revoked|expired/.test(end) ? 'under a consent that has ended' : 'gone'
      expect(causeOf(driver)).toContain(`0 volunteers are here, 1 is ${why}`)
    }
    const revoked = new CoordinatorDriver({ f: 0 })
    revoked.join('a')
    revoked.sweep(3000)
    losing(revoked, 'consent/suspended')
    revoked.feed({ type: 'departed', node: 'a' as NodeId, reason: 'consent/revoked' })
    expect(causeOf(revoked)).toMatch(/0 volunteers are here, 1 is under a consent that has ended$/)
  })
})

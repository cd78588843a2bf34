import { describe, expect, it } from 'vitest'
import { findSharedEngine, meetsEnginePolicy } from '../src/coordinator/state/engines.ts'
import type { EngineName } from '../src/coordinator/state/types.ts'
import { CoordinatorDriver, type Lease, outputDigestOf } from './support/coordinator-driver.ts'

const SETTLE = 2000
const HOUR = 3_600_000

/** Creates a diverse campaign with the named nodes. Names starting with `w` run wasmtime, and the others V8. */
function pool(names: string, config: ConstructorParameters<typeof CoordinatorDriver>[0] = {}) {
  const campaign = new CoordinatorDriver({ engines: 'diverse', ...config })
  joinAll(campaign, names)
  campaign.sweep(SETTLE)
  return campaign
}

function joinAll(campaign: CoordinatorDriver, names: string): void {
  for (const name of names.split(' ')) campaign.join(name, name.startsWith('w') ? 'wasmtime' : 'v8')
}

function initials(leases: readonly Lease[]): string {
  return leases
    .map(({ node }) => node[0])
    .sort()
    .join('')
}

describe('engine diversity: assignment', () => {
  it('CMP-3 gives every task a replica on another engine, however rare that engine is', () => {
    const campaign = pool('w1 w2 w3 w4 w5 w6 w7 w8 w9 v1', { count: 3 })
    for (let round = 0; round < 3; round++) {
      const leases = campaign.assign()
      for (const task of new Set(leases.map(({ task }) => task))) {
        expect(initials(leases.filter((lease) => lease.task === task))).toBe('vww')
      }
      campaign.vote(leases, () => 'x')
    }
    expect(campaign.state.phase).toBe('finished')
  })

  it('CMP-3 finds the only node with a second engine in a pool of hundreds', () => {
    const many = Array.from({ length: 300 }, (_, i) => `w${i}`).join(' ')
    for (let i = 0; i < 5; i++) {
      const campaign = pool(i % 2 === 0 ? `${many} v1` : `v1 ${many}`)
      expect(initials(campaign.assign())).toBe('vww')
    }
  })

  it('CMP-3 assigns two replicas with f = 0, one per engine', () => {
    const campaign = pool('w1 w2 v1', { f: 0 })
    const leases = campaign.assign()
    expect(initials(leases)).toBe('vw')
    campaign.vote(leases, () => 'x')
    expect(campaign.task()).toMatchObject({ outcome: { kind: 'accepted' }, agreed: { v8: 1, wasmtime: 1 } })
  })

  it('CMP-3 starts no task while only one engine is available', () => {
    const campaign = pool('w1 w2 w3 w4')
    expect(campaign.assign()).toEqual([])
    joinAll(campaign, 'v1')
    expect(initials(campaign.assign())).toBe('vww')
  })

  it("CMP-3 replaces a task's lost V8 replica only with another V8 node when its other replicas use wasmtime", () => {
    const campaign = pool('w1 w2 w3 w4 v1 v2')
    const leases = campaign.assign()
    const lost = leases.find(({ node }) => node.startsWith('v')) as Lease
    campaign.feed({ type: 'departed', node: lost.node, reason: 'disconnected' })
    const other = campaign.assign()
    expect(initials(other)).toBe('v')
    campaign.feed({ type: 'departed', node: other[0]!.node, reason: 'disconnected' })
    expect(campaign.assign()).toEqual([])
  })

  it('CMP-2 decides a task after a restart when its nodes reported no engine', () => {
    const campaign = new CoordinatorDriver()
    for (const name of ['a', 'b', 'c']) campaign.join(name)
    campaign.sweep(SETTLE)
    const leases = campaign.assign()
    campaign.restart()
    campaign.vote(leases, () => 'x')
    expect(campaign.task().outcome?.kind).toBe('accepted')
    expect(campaign.task()).toHaveProperty('agreed', {})
  })

  it('CMP-3 does not count a node without a reported engine toward diversity', () => {
    const nodes = (...engines: (EngineName | null)[]) => engines.map((engine) => ({ engine }))
    const counts = (...engines: (EngineName | null)[]) =>
      meetsEnginePolicy({ engines: 'diverse' }, nodes(...engines))
    expect([counts(null, null), counts('v8', null), counts(null, 'v8'), counts()]).not.toContain(true)
    expect(counts('v8', null, 'wasmtime')).toBe(true)
    expect(findSharedEngine(nodes(null, 'v8', null))).toBe('v8')
  })

  it('CMP-3 ignores engines unless the campaign requires diversity', () => {
    const campaign = pool('w1 w2 w3', { engines: 'any' })
    const leases = campaign.assign()
    campaign.vote(leases, () => 'x')
    expect(campaign.task()).toMatchObject({ outcome: { kind: 'accepted' }, agreed: { wasmtime: 3 } })
  })
})

describe('engine diversity: decision', () => {
  /** Sets up a task with f+1 equal votes from wasmtime nodes, while the V8 node has not answered yet. */
  function agreedByOne(names = 'w1 w2 v1') {
    const campaign = pool(names)
    const leases = campaign.assign()
    const late = leases.find(({ node }) => node.startsWith('v')) as Lease
    const quick = leases.filter((lease) => lease !== late)
    campaign.vote(quick, () => 'x')
    campaign.sweep(SETTLE)
    for (const lease of quick) campaign.reveal(lease, 'x')
    expect(quick.map(({ lease }) => campaign.state.leases.get(lease)?.stage)).toEqual([
      'revealed',
      'revealed',
    ])
    return { campaign, late }
  }

  it('CMP-3 does not accept f+1 equal votes from one engine until a second engine agrees', () => {
    const { campaign, late } = agreedByOne()
    expect(campaign.task().outcome).toBeNull()
    campaign.vote([late], () => 'x')
    expect(campaign.task()).toMatchObject({
      outcome: { kind: 'accepted', vote: { output: outputDigestOf('x') } },
      agreed: { wasmtime: 2, v8: 1 },
    })
  })

  it('CMP-3 assigns further replicas only to V8 nodes once f+1 wasmtime nodes agree, even after a restart', () => {
    const { campaign, late } = agreedByOne('w1 w2 w3 w4 v1 v2')
    campaign.vote([late], () => 'y')
    expect(campaign.task().outcome).toBeNull()
    campaign.restart()
    const next = campaign.assign()
    expect(initials(next)).toBe('v')
    expect(campaign.state.accusations).toEqual([])
    campaign.vote(next, () => 'x')
    expect(campaign.task()).toMatchObject({ outcome: { kind: 'accepted' }, agreed: { wasmtime: 2, v8: 1 } })
    expect(campaign.state.accusations.map(({ node }) => node)).toEqual([late.node])
  })

  it('CMP-3 adds a replica on the second engine without waiting for a slow replica on the first', () => {
    const campaign = pool('w1 w2 w3 w4 v1', { f: 2 })
    const all = campaign.assign()
    expect(initials(all)).toBe('vwwww')
    const v = all.find(({ node }) => node.startsWith('v')) as Lease
    const [straggler, ...quick] = all.filter((lease) => lease !== v)
    campaign.vote([...quick, v], (node) => (node.startsWith('v') ? 'y' : 'x'))
    campaign.sweep(SETTLE)
    for (const lease of [...quick, v]) campaign.reveal(lease, lease === v ? 'y' : 'x')
    expect(campaign.state.leases.get(straggler!.lease)?.stage).toBe('live')
    joinAll(campaign, 'v2 w9')
    expect(campaign.assign().map(({ node }) => node)).toEqual(['v2'])
  })

  it('CMP-3 blames no node when two engines disagree with f+1 votes each', () => {
    const campaign = pool('w1 w2 w3 v1 v2 v3')
    for (let round = 0; round < 4 && campaign.state.phase === 'running'; round++) {
      campaign.vote(campaign.assign(), (node) => (node.startsWith('w') ? 'x' : 'y'))
      campaign.sweep(SETTLE)
    }
    expect(campaign.task().outcome).toMatchObject({
      kind: 'undecidable',
      reason: expect.stringMatching(/the engines disagree: (v8 and wasmtime|wasmtime and v8)/),
    })
    expect(campaign.state.accusations).toEqual([])
    expect(campaign.state.credit).toEqual({})
  })

  it('CMP-3 reports the missing second engine when the deadline passes', () => {
    const { campaign, late } = agreedByOne('w1 w2 w3 w4 v1')
    campaign.feed({ type: 'departed', node: late.node, reason: 'disconnected' })
    campaign.sweep(0)
    campaign.sweep(HOUR - 10_000)
    expect(campaign.task().outcome).toBeNull()
    campaign.restart()
    campaign.sweep(10_000)
    expect(campaign.task().outcome).toMatchObject({
      kind: 'undecidable',
      reason: expect.stringContaining('needs an engine other than wasmtime'),
    })
  })

  it('CMP-3 accepts the vote of a second engine that joins before the deadline', () => {
    const { campaign, late } = agreedByOne()
    campaign.feed({ type: 'departed', node: late.node, reason: 'disconnected' })
    campaign.sweep(0)
    campaign.sweep(HOUR - 10_000)
    joinAll(campaign, 'v9')
    campaign.vote(campaign.assign(), () => 'x')
    expect(campaign.task()).toMatchObject({ outcome: { kind: 'accepted' }, agreed: { wasmtime: 2, v8: 1 } })
  })

  it('CMP-3 reports the missing engine for tasks that were never assigned', () => {
    const campaign = pool('v1 v2 v3', { count: 2 })
    campaign.sweep(HOUR)
    expect(campaign.state.tasks.map(({ outcome }) => outcome)).toEqual([
      { kind: 'undecidable', reason: expect.stringContaining('needs an engine other than v8') },
      { kind: 'undecidable', reason: expect.stringContaining('needs an engine other than v8') },
    ])
    expect(campaign.state.phase).toBe('expired')
  })

  it('CMP-3 gives up when every node of the other engine returns a different result', () => {
    const campaign = pool('w1 w2 v1 v2 v3 v4 v5 v6 v7 v8 v9')
    for (let round = 0; round < 12 && campaign.state.phase === 'running'; round++) {
      campaign.vote(campaign.assign(), (node) => (node.startsWith('w') ? 'x' : node))
      campaign.sweep(SETTLE)
    }
    expect(campaign.task().outcome).toEqual({
      kind: 'undecidable',
      reason: 'needs an engine other than wasmtime that agrees: none did among 9 replicas',
    })
    expect(campaign.state.accusations).toEqual([])
  })
})

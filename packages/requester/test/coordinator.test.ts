import type { NodeId } from '@askee/core'
import { beforeEach, describe, expect, it } from 'vitest'
import { applyCoordinatorEvent } from '../src/coordinator/machine.ts'
import { initialCoordinatorState } from '../src/coordinator/records.ts'
import type { CoordinatorEffect, CoordinatorEvent } from '../src/coordinator/state/events.ts'
import { type CoordinatorState, DEFAULT_COORDINATOR_POLICY } from '../src/coordinator/state/state.ts'
import {
  createCommittedEvent,
  createRevealedEvent,
  type AssignedLease as Lease,
  type UntimedEvent,
} from './support/lease-events.ts'
import { effectTypes, FAKE_DOCUMENT_DIGEST, fakeReceiptsDigest } from './support/votes.ts'

let state: CoordinatorState
let now: number
let draws: number
beforeEach(() => open(1))

function open(count: number, f = 1): void {
  now = 1_000_000
  draws = 0
  state = initialCoordinatorState({
    campaign: 'c' as never,
    f,
    count,
    deadline: now + 3_600_000,
    minReputation: 0.5,
    wallTime: 10_000,
    policy: DEFAULT_COORDINATOR_POLICY,
  })
}

function feed(event: UntimedEvent): readonly CoordinatorEffect[] {
  return applyCoordinatorEvent(state, { ...event, now } as CoordinatorEvent).effects
}

function join(
  name: string,
  more: { operator?: string; reputation?: number; slots?: number; queue?: number; replaces?: string } = {},
): void {
  feed({
    type: 'offered',
    node: name as NodeId,
    consent: 'c0',
    consentExpires: now + 10_000_000,
    operator: (more.operator ?? `owner of ${name}`) as NodeId,
    reputation: more.reputation ?? 1,
    slots: more.slots ?? 1,
    queue: more.queue ?? 8,
    replaces: (more.replaces ?? null) as NodeId | null,
  })
}

function assign(): Lease[] {
  const effects = feed({ type: 'assign', entropy: `${draws++}` })
  return effects.filter((effect) => effect.type === 'assign')
}

const commit = (lease: Lease, output: string) => feed(createCommittedEvent(lease, output))
const reveal = (lease: Lease, output: string) => feed(createRevealedEvent(lease, output))

describe('task assignment', () => {
  it('CMP-3 gives a task to 2f+1 nodes of distinct operators', () => {
    join('a', { operator: 'one' })
    join('b', { operator: 'one' })
    expect(assign()).toEqual([])
    for (const name of ['c', 'd']) join(name)
    for (let i = 0; i < 20; i++) {
      open(1)
      for (const name of ['a', 'b']) join(name, { operator: 'one' })
      for (const name of ['c', 'd']) join(name)
      const nodes = assign().map(({ node }) => node)
      expect(nodes).toHaveLength(3)
      expect(new Set(nodes).size).toBe(3)
      expect(nodes.includes('a' as NodeId) && nodes.includes('b' as NodeId)).toBe(false)
    }
  })

  it('CMP-10 caps a node at 64 slots and 256 leases', () => {
    open(5000)
    for (const name of ['a', 'b', 'c']) join(name, { slots: 1024, queue: 4096 })
    expect(state.nodes['a' as NodeId]).toMatchObject({ slots: 64, window: 65 })
    for (let i = 0; i < 5; i++) for (const lease of assign()) commit(lease, 'x')
    expect(Math.max(...Object.values(state.nodes).map(({ window }) => window))).toBe(256)
  })

  it('CMP-10 makes room for a new node only by evicting one that has left and was not accused', () => {
    for (const name of ['a', 'b', 'liar']) join(name)
    Object.assign(state.nodes['liar' as NodeId]!, { accused: true })
    for (const name of ['b', 'liar']) feed({ type: 'departed', node: name as NodeId, reason: 'disconnected' })
    for (const [name, replaces] of Object.entries({ c: 'a', d: 'b', e: 'liar' })) join(name, { replaces })
    expect(Object.keys(state.nodes).sort()).toEqual(['a', 'c', 'd', 'e', 'liar'])
  })

  it('CMP-10 assigns nothing to nodes below the minimum reputation', () => {
    for (const name of ['a', 'b', 'c']) join(name)
    join('new', { reputation: 0.4 })
    expect(assign().map(({ node }) => node)).not.toContain('new')
  })

  it('CMP-4 limits a node to its lease window, which grows when the node is fast', () => {
    open(100)
    for (const name of ['a', 'b', 'c']) join(name)
    const first = assign()
    expect(first).toHaveLength(6)
    now += 10
    for (const lease of first) commit(lease, 'x')
    expect(assign()).toHaveLength(12)
    for (const node of Object.values(state.nodes)) expect(node.inFlight).toBe(4)
  })

  it('CMP-4 reassigns a refused lease and backs off from a busy node', () => {
    for (const name of ['a', 'b', 'c', 'd']) join(name)
    const [first] = assign()
    feed({ type: 'refused', node: first!.node, refusals: [{ lease: first!.lease, code: 'compute/busy' }] })
    const again = assign()
    expect(again).toHaveLength(1)
    expect(again[0]!.node).not.toBe(first!.node)
    expect(state.tasks[0]!.attempts.losses).toBe(0)
  })

  it('CON-1 assigns nothing to a node whose consent has ended, until the node offers to work again', () => {
    open(10)
    for (const name of ['a', 'b', 'c', 'd']) join(name)
    const lease = assign().find(({ node }) => node === 'a')!
    feed({ type: 'refused', node: lease.node, refusals: [{ lease: lease.lease, code: 'consent/expired' }] })
    now += 100_000
    expect(assign().map(({ node }) => node)).not.toContain('a')
    join('a')
    expect(state.nodes['a' as NodeId]!.present).toBe(true)
  })

  it('CON-2 backs off without a penalty from a node whose storage quota is temporarily full', () => {
    open(10)
    for (const name of ['a', 'b', 'c', 'd']) join(name)
    const lease = assign().find(({ node }) => node === 'a')!
    feed({ type: 'refused', node: lease.node, refusals: [{ lease: lease.lease, code: 'consent/storage' }] })
    expect(assign().map(({ node }) => node)).not.toContain('a')
    expect(state.tasks.every(({ attempts }) => attempts.losses === 0)).toBe(true)
    const { present, strikes, backoffUntil } = state.nodes['a' as NodeId]!
    expect([present, strikes]).toEqual([true, 0])
    expect(backoffUntil).toBeGreaterThan(now)
    expect(backoffUntil).toBeLessThan(now + 60_000)
  })
})

describe('the coordinator after lost leases', () => {
  /** Advances time by `seconds`. Each second, the named nodes offer again and tasks are assigned. Returns the new leases. */
  function pass(names: readonly string[], seconds = 120): Lease[] {
    const given: Lease[] = []
    for (let i = 0; i < seconds; i++) {
      now += 1000
      for (const name of names) join(name)
      feed({ type: 'sweep' })
      given.push(...assign())
    }
    return given
  }

  /** Reports every away lease as forgotten, as if its node had come back after a restart. */
  function forgetAway(): void {
    const away = [...state.leases.values()].filter((lease) => lease.away)
    const losses = away.map(({ id, node }) => ({ lease: id, node, reason: 'forgotten' }))
    feed({ type: 'lost', losses })
  }

  it('CMP-4 still decides a task after its honest nodes repeatedly disconnect, restart or go silent', () => {
    const names = ['a', 'b', 'c']
    const reasons = [
      'silent',
      'undelivered',
      'mesh/unreachable',
      'mesh/timeout',
      'compute/busy',
      'consent/expired',
    ]
    for (const name of names) join(name)
    for (let blip = 0; blip < 12; blip++) {
      now += 70_000
      for (const name of names) join(name)
      forgetAway()
      for (const { lease, node } of assign()) {
        const reason = reasons[blip % reasons.length] as string
        if (blip % 2 === 0) feed({ type: 'departed', node, reason: 'disconnected' })
        else feed({ type: 'lost', losses: [{ lease, node, reason }] })
      }
      for (let i = 0; i < 5; i++) {
        now += 5000
        feed({ type: 'sweep' })
      }
      expect(state.tasks[0]!.outcome).toBeNull()
    }
    for (const name of names) join(name)
    forgetAway()
    const leases = pass(names)
    expect(leases).toHaveLength(3)
    for (const lease of leases) commit(lease, 'x')
    for (const lease of leases) reveal(lease, 'x')
    expect(state.tasks[0]!.outcome?.kind).toBe('accepted')
  })

  it('CMP-4 marks a task undecidable after every node has failed at it four times', () => {
    const names = ['a', 'b', 'c']
    for (const name of names) join(name)
    let failures = 0
    for (let i = 0; i < 600 && state.phase === 'running'; i++) {
      now += 1000
      for (const name of names) join(name)
      feed({ type: 'sweep' })
      for (const { lease, node } of assign()) {
        failures++
        feed({ type: 'lost', losses: [{ lease, node, reason: 'fault/engine' }] })
      }
    }
    expect(failures).toBe(12)
    expect(state.tasks[0]!.outcome).toEqual({
      kind: 'undecidable',
      reason: 'failed on 3 volunteers: the engine failed (fault/engine)',
    })
  })

  it('CMP-4 decides a task with f+1 honest nodes, however many other nodes fail at it', () => {
    const bad = Array.from({ length: 20 }, (_, i) => `bad ${i}`)
    for (const name of bad) join(name)
    const decide = (leases: readonly Lease[]): void => {
      for (const { lease, node } of leases) {
        if (node.startsWith('bad')) feed({ type: 'lost', losses: [{ lease, node, reason: 'fault/engine' }] })
      }
      const good = leases.filter(({ node }) => !node.startsWith('bad'))
      for (const lease of good) commit(lease, 'x')
    }
    for (let i = 0; i < 60; i++) decide(pass(bad, 1))
    expect(state.tasks[0]!.attempts.losses).toBeGreaterThan(24)
    expect(state.tasks[0]!.outcome).toBeNull()
    for (let i = 0; i < 1200 && state.tasks[0]!.outcome === null; i++) {
      decide(pass([...bad, 'good', 'better'], 1))
      for (const held of [...state.leases.values()]) {
        if (held.stage === 'asked') reveal({ ...held, lease: held.id }, 'x')
      }
    }
    expect(state.tasks[0]!.outcome?.kind).toBe('accepted')
  })

  it('CMP-4 lets a node retry a failed task only after a backoff', () => {
    for (const name of ['a', 'b', 'c']) join(name)
    const [{ lease, node }] = assign() as [Lease]
    feed({ type: 'lost', losses: [{ lease, node, reason: 'fault/child-died' }] })
    expect(assign()).toEqual([])
    expect(pass(['a', 'b', 'c'], 3).map((again) => again.node)).toEqual([node])
  })
})

describe('a node that fails at one task and completes others', () => {
  it('CMP-4 waits longer before each retry of the failed task', () => {
    open(2)
    const fail = ({ lease, node }: Lease): void => {
      feed({ type: 'lost', losses: [{ lease, node, reason: 'fault/engine' }] })
    }
    for (const name of ['a', 'b', 'c']) join(name)
    const leases = assign().filter(({ node }) => node === 'a')
    expect(leases.map(({ task }) => task)).toEqual([0, 1])
    fail(leases[0]!)
    now += DEFAULT_COORDINATOR_POLICY.backoffBase
    // Completing another task clears the node's strikes, but not its failures at this task.
    commit(leases[1]!, 'x')
    fail(assign().find(({ task }) => task === 0)!)
    now += DEFAULT_COORDINATOR_POLICY.backoffBase
    expect(assign()).toEqual([])
    now += DEFAULT_COORDINATOR_POLICY.backoffBase
    expect(assign()).toHaveLength(1)
  })
})

describe('commit and reveal', () => {
  it('CMP-3 requests no reveal before all replicas have committed', () => {
    for (const name of ['a', 'b', 'c']) join(name)
    const [a, b, c] = assign() as [Lease, Lease, Lease]
    expect(effectTypes(commit(a, 'x'))).not.toContain('reveal')
    expect(effectTypes(commit(b, 'x'))).not.toContain('reveal')
    expect(effectTypes(commit(c, 'x')).filter((type) => type === 'reveal')).toHaveLength(3)
  })

  it('CMP-3 waits a limited time for stragglers once f+1 replicas have committed', () => {
    for (const name of ['a', 'b', 'c']) join(name)
    const [a, b] = assign() as [Lease, Lease]
    commit(a, 'x')
    commit(b, 'x')
    now += DEFAULT_COORDINATOR_POLICY.stragglerFloor - 1
    expect(effectTypes(feed({ type: 'sweep' }))).not.toContain('reveal')
    now += 1
    expect(effectTypes(feed({ type: 'sweep' })).filter((type) => type === 'reveal')).toHaveLength(2)
    reveal(a, 'x')
    expect(effectTypes(reveal(b, 'x'))).toContain('finished')
    expect(state.tasks[0]!.outcome?.kind).toBe('accepted')
  })

  it("CMP-3 keeps a node's first commitment and ignores later ones", () => {
    for (const name of ['a', 'b', 'c']) join(name)
    const leases = assign() as [Lease, Lease, Lease]
    commit(leases[0], 'x')
    expect(commit(leases[0], 'y')).toEqual([])
    commit(leases[1], 'x')
    commit(leases[2], 'x')
    expect(effectTypes(reveal(leases[0], 'y'))).toContain('accused')
  })

  it('CMP-3 accuses a node whose reveal does not match its commitment, and discards the vote', () => {
    for (const name of ['a', 'b', 'c', 'd']) join(name)
    const leases = assign() as [Lease, Lease, Lease]
    for (const lease of leases) commit(lease, lease === leases[0] ? 'lie' : 'x')
    reveal(leases[1], 'x')
    const effects = reveal(leases[0], 'x')
    expect(state.tasks[0]!.outcome).toBeNull()
    expect(effects.find(({ type }) => type === 'accused')).toMatchObject({
      accusation: {
        node: leases[0].node,
        offence: 'broken-commitment',
        evidence: [FAKE_DOCUMENT_DIGEST, fakeReceiptsDigest(leases[0].node)],
      },
    })
    reveal(leases[2], 'x')
    expect(state.tasks[0]!.outcome).toMatchObject({
      kind: 'accepted',
      receipts: [fakeReceiptsDigest(leases[1].node), fakeReceiptsDigest(leases[2].node)],
    })
  })

  it('CMP-3 ignores an unrequested reveal', () => {
    for (const name of ['a', 'b', 'c']) join(name)
    const [a] = assign() as [Lease]
    commit(a, 'x')
    expect(reveal(a, 'x')).toEqual([])
    expect(state.leases.get(a.lease)!.stage).toBe('committed')
  })

  it('CMP-4 times out a withheld reveal', () => {
    for (const name of ['a', 'b', 'c']) join(name)
    const [a, b, c] = assign() as [Lease, Lease, Lease]
    for (const lease of [a, b, c]) commit(lease, 'x')
    reveal(a, 'x')
    reveal(b, 'x')
    expect(state.phase).toBe('running')
    now += DEFAULT_COORDINATOR_POLICY.revealTimeout
    expect(effectTypes(feed({ type: 'sweep' }))).toContain('finished')
    expect(state.leases.get(c.lease)).toBeUndefined()
  })
})

describe('deciding a task', () => {
  function vote(reported: Record<string, string>): Lease[] {
    const leases = assign()
    for (const lease of leases) commit(lease, reported[lease.node] as string)
    for (const lease of leases) reveal(lease, reported[lease.node] as string)
    return leases
  }

  it('CMP-3 adds one replica on a new node when all three results differ', () => {
    for (const name of ['a', 'b', 'c']) join(name)
    vote({ a: '1', b: '2', c: '3' })
    expect(state.tasks[0]!.outcome).toBeNull()
    join('d')
    join('e')
    expect(vote({ d: '2', e: '2' })).toHaveLength(1)
    expect(state.tasks[0]!.outcome?.kind).toBe('accepted')
    expect(new Set(state.accusations.map(({ node }) => node)).size).toBe(2)
  })

  it('CMP-3 reports a task as undecidable when no results agree and no node is left', () => {
    for (const name of ['a', 'b', 'c']) join(name)
    vote({ a: '1', b: '2', c: '3' })
    feed({ type: 'sweep' })
    now = state.config.deadline
    feed({ type: 'sweep' })
    expect(state.tasks[0]!.outcome).toEqual({
      kind: 'undecidable',
      reason: expect.stringContaining('no eligible computer is left'),
    })
    expect(state.accusations).toEqual([])
  })

  it('CMP-3 assigns no more work to an accused node', () => {
    open(40)
    for (const name of ['a', 'b', 'liar']) join(name)
    const leases = assign().filter(({ task }) => task === 0)
    for (const lease of leases) commit(lease, lease.node === 'liar' ? 'lie' : 'x')
    for (const lease of leases) reveal(lease, lease.node === 'liar' ? 'lie' : 'x')
    expect(state.accusations.map(({ node }) => node)).toEqual(['liar'])
    expect([...state.leases.values()].filter(({ node }) => node === 'liar')).toEqual([])
    now += 10_000
    join('d')
    expect(assign().map(({ node }) => node)).not.toContain('liar')
  })

  it('CMP-3 accuses a cheater whose reveal arrives after the decision', () => {
    for (const name of ['a', 'b', 'liar']) join(name)
    const leases = assign()
    for (const lease of leases) commit(lease, lease.node === 'liar' ? 'lie' : 'x')
    for (const lease of leases) if (lease.node !== 'liar') reveal(lease, 'x')
    expect(state.tasks[0]!.outcome?.kind).toBe('accepted')
    expect(state.phase).toBe('running')
    expect(effectTypes(reveal(leases.find(({ node }) => node === 'liar')!, 'lie'))).toEqual([
      'judged',
      'settle',
      'accused',
      'finished',
    ])
  })

  it('CMP-3 reports a task as undecidable when two results have f+1 votes each', () => {
    open(1, 0)
    Object.assign(state.tasks[0]!, { wanted: 2 })
    for (const name of ['a', 'b']) join(name)
    vote({ a: '1', b: '2' })
    expect(state.tasks[0]!.outcome).toMatchObject({ kind: 'undecidable' })
    expect(state.accusations).toEqual([])
  })

  it('CMP-6 credits the agreed fuel only to the nodes that agreed', () => {
    for (const name of ['a', 'b', 'liar']) join(name)
    vote({ a: 'x', b: 'x', liar: 'lie' })
    expect(state.credit).toEqual({ a: '5', b: '5' })
    expect(
      Object.values(state.unsettled)
        .map(({ outcome }) => outcome)
        .sort(),
    ).toEqual(['accepted', 'accepted', 'rejected'])
  })

  it('CMP-4 ends undecided tasks at the deadline', () => {
    open(3)
    for (const name of ['a', 'b', 'c']) join(name)
    assign()
    now = state.config.deadline
    expect(effectTypes(feed({ type: 'sweep' })).filter((type) => type === 'undecidable')).toHaveLength(3)
    expect(state.phase).toBe('expired')
    expect(state.leases.size).toBe(0)
  })

  it('CMP-4 cancels the unrevealed leases of decided tasks at the deadline, without a penalty', () => {
    open(1)
    for (const name of ['a', 'b', 'c']) join(name)
    const leases = assign()
    for (const lease of leases) commit(lease, 'x')
    for (const lease of leases.slice(0, 2)) reveal(lease, 'x')
    expect(state.tasks[0]!.outcome?.kind).toBe('accepted')
    now = state.config.deadline
    expect(effectTypes(feed({ type: 'sweep' }))).toEqual(['settle', 'finished'])
    expect(state.phase).toBe('finished')
    expect(state.leases.size).toBe(0)
    expect(state.nodes[leases[2]!.node]!.strikes).toBe(0)
    expect(applyCoordinatorEvent(state, { type: 'sweep', now }).changed).toBe(false)
  })

  it('CMP-2 resends reveal requests and settlements after a restart', () => {
    open(2)
    for (const name of ['a', 'b', 'c']) join(name)
    const leases = assign()
    for (const lease of leases) commit(lease, 'x')
    for (const lease of leases) if (lease.task === 0) reveal(lease, 'x')
    const effects = effectTypes(feed({ type: 'resumed' }))
    expect(effects.filter((type) => type === 'reveal')).toHaveLength(3)
    expect(effects.filter((type) => type === 'settle')).toHaveLength(3)
  })
})

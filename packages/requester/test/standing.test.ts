import { invitationKeyOf, proveInvitation } from '@askee/compute-protocol/admission'
import { fromUtf8, type NodeId, silentLogger, utf8 } from '@askee/core'
import { VirtualTime } from '@askee/core/testing'
import { DAY, HOUR } from '@askee/core/units'
import type { Identity } from '@askee/keys'
import { JOURNAL_MIGRATIONS, openDatabase, TRUST_MIGRATIONS } from '@askee/store'
import { createTrustStore } from '@askee/trust'
import { describe, expect, it } from 'vitest'
import { AdmissionRegistry } from '../src/admission/registry.ts'
import type { MemberChange } from '../src/api.ts'

const [A, B, C] = ['a', 'b', 'c'] as [NodeId, NodeId, NodeId]
const PROJECT = 'project' as NodeId

/** A project whose private invitation has one place, which A has taken as an own machine with the personality `p`. */
function createProject() {
  const clock = new VirtualTime()
  const ports = { clock, timers: clock, logger: silentLogger }
  const trust = createTrustStore({ ...ports, database: openDatabase(':memory:', TRUST_MIGRATIONS) })
  const admission = new AdmissionRegistry(
    {
      ...ports,
      identity: { id: PROJECT } as Identity,
      restrictions: trust,
      verifyPersonality: (bytes) => [JSON.parse(fromUtf8(bytes)), undefined],
    },
    'any-invitation',
    () => [],
  )
  const database = openDatabase(':memory:', JOURNAL_MIGRATIONS)
  admission.open(database)
  admission.setMoveHandler((from, to) => {
    trust.move(from, to)
    return { tasks: trust.countFinished(to), taskTime: 0 }
  })
  admission.setPolicy({ mode: 'invited' })
  admission.addInvitation({
    id: 'lab',
    secret: 's',
    until: clock.now() + 30 * DAY,
    maxMachines: 1,
    isOwn: true,
  })
  const status = (node: NodeId) => admission.standingOf(node).status
  const apply = (
    node: NodeId,
    { personality = node as string, since = 1, signedFor = node, ...health } = {} as Claim,
  ) => {
    admission.apply(node, {
      ...{ v: 3, name: null, certificate: null, instance: 'first', isStopped: false, ...health },
      invitations: [{ key: invitationKeyOf('s'), proof: proveInvitation('s', PROJECT, node) }],
      personality: utf8(JSON.stringify({ personality, since, node: signedFor })),
    })
    return status(node)
  }
  const decide = (node: NodeId, ...decisions: Required<MemberChange>['decision'][]) => {
    for (const decision of decisions) admission.change(node, { decision })
    return status(node)
  }
  const lie = (node: NodeId) =>
    trust.accuse(node, { offence: 'wrong-result', task: 'c/0' as never, judges: [], isRefereed: true })
  apply(A, { personality: 'p' })
  return { clock, trust, admission, database, status, apply, decide, lie }
}

type Claim = Partial<{
  personality: string
  since: number
  signedFor: NodeId
  instance: string
  isStopped: boolean
}>
const RESTORED = { personality: 'p', since: 2 }

describe('a decision', () => {
  it.each(['removed', 'blocked', 'forgotten'] as const)('TRU-7 is undone after %s', (decision) => {
    const { admission, decide } = createProject()
    decide(A, 'approved')
    expect([decide(A, decision), admission.isOwn(A)]).toEqual([
      decision === 'blocked' ? decision : 'removed',
      false,
    ])
    decide(A, null)
    expect(admission.members()).toMatchObject([{ status: 'admitted', decision: 'approved', isOwn: true }])
    expect(admission.invitations()).toMatchObject([{ machines: 1 }])
  })

  it('TRU-7 to unblock a removed machine leaves it removed', () => {
    expect(createProject().decide(A, 'removed', 'blocked', null)).toBe('removed')
  })

  it('TRU-7 to forget a machine frees its place, which it does not take again', () => {
    const { admission, apply, decide } = createProject()
    expect(apply(B)).toBe('invitation-full')
    decide(A, 'forgotten')
    expect(apply(B)).toBe('admitted')
    expect(admission.members().map(({ node }) => node)).toEqual([B])
    expect(apply(A)).toBe('removed')
    expect(admission.members().map(({ node }) => node)).toEqual([A, B])
  })

  it('TRU-7 to forget a machine makes it a newcomer to an open project, unless it was removed', () => {
    const { admission, apply, decide } = createProject()
    admission.setPolicy({ mode: 'anyone' })
    decide(A, 'forgotten')
    decide(B, 'removed', 'forgotten')
    expect([apply(A), admission.isOwn(A), apply(B)]).toEqual(['admitted', false, 'removed'])
  })

  it('TRU-7 to approve ends no quarantine, while readmitting does, until eleven results are checked', () => {
    const { clock, trust, admission, status, decide, lie } = createProject()
    lie(A)
    expect(decide(A, 'approved')).toBe('quarantined')
    expect(admission.standingOf(A).until).toBeGreaterThan(clock.now() + 6 * DAY)
    trust.readmit(A)
    for (let i = 0; i < 11; i++) {
      expect([status(A), trust.mayWork(A), trust.trusted.has(A)]).toEqual(['probation', true, false])
      trust.observe(A, 'right')
    }
    expect(status(A)).toBe('admitted')
  })
})

it('TRU-7 a quarantine ends by itself, and an impostor alarm is not called a wrong result', async () => {
  const { clock, trust, status, lie } = createProject()
  trust.observe(A, 'right')
  trust.suspect(A)
  expect(status(A)).toBe('suspected')
  lie(A)
  await clock.advance(7 * DAY)
  expect(status(A)).toBe('admitted')
})

it('TRU-7 a stopped copy is shown until it recovers or is gone, whatever the other copy reports', async () => {
  const { clock, status, apply } = createProject()
  expect(apply(A, { instance: 'copy', isStopped: true })).toBe('stopped')
  expect(apply(A)).toBe('stopped')
  expect(apply(A, { instance: 'copy' })).toBe('admitted')
  apply(A, { instance: 'copy', isStopped: true })
  await clock.advance(2 * HOUR)
  expect(status(A)).toBe('admitted')
})

describe('a restored personality', () => {
  it('PER-7 takes its place, label, reputation and totals, also after a restart', () => {
    const { trust, admission, database, status, apply } = createProject()
    admission.change(A, { label: 'bench' })
    for (let i = 0; i < 20; i++) for (const seen of ['finished', 'right'] as const) trust.observe(A, seen)
    const reputation = trust.reputation(A)
    admission.open(database)
    expect([apply(B, RESTORED), status(A), apply(A, { personality: 'p' })]).toEqual([
      'admitted',
      'retired',
      'retired',
    ])
    expect(admission.members()).toMatchObject([{ node: B, label: 'bench', isOwn: true }])
    expect(admission.invitations()).toMatchObject([{ machines: 1 }])
    expect([trust.reputation(B), [...trust.trusted]]).toEqual([reputation, [B]])
    expect(admission.lineageOf(B)).toMatchObject({ predecessors: [A], inherited: { tasks: 20 } })
    expect(() => admission.change(A, { decision: 'approved' })).toThrow(/retired/)
  })

  it('PER-7 moves back at each later consent, and counts no task twice', () => {
    const { trust, admission, status, apply } = createProject()
    for (let round = 1; round <= 40; round++) {
      for (let i = 0; i < 3; i++) trust.observe(A, 'finished')
      apply(B, { personality: 'p', since: 2 * round })
      trust.observe(B, 'finished')
      expect([apply(A, { personality: 'p', since: 2 * round + 1 }), status(B)]).toEqual([
        'admitted',
        'retired',
      ])
    }
    expect(admission.lineageOf(A)).toMatchObject({ predecessors: [B], inherited: { tasks: 40 } })
    expect([trust.countFinished(A), admission.isOwn(A)]).toEqual([160, true])
    expect(admission.invitations()).toMatchObject([{ machines: 1 }])
  })

  it('PER-7 takes a quarantine and a block back with it', () => {
    const { apply, decide, lie } = createProject()
    apply(B, RESTORED)
    lie(B)
    decide(B, 'blocked')
    expect([apply(A, { personality: 'p', since: 3 }), decide(A, null)]).toEqual(['blocked', 'quarantined'])
  })

  it('PER-7 leaves a node whose clock was years ahead', () => {
    const { admission, apply, status } = createProject()
    admission.recordGreeting({ personality: C, node: B, since: 1 }, { personality: C, node: C, since: 1e13 })
    apply(B, { personality: C })
    expect(status(C)).toBe('retired')
  })

  it('PER-7 revives no retired node with the standing of another', () => {
    const { admission, apply, status } = createProject()
    admission.change(C, { decision: 'approved' })
    apply(C)
    apply(B, RESTORED)
    expect(apply(A, { personality: C, since: 3 })).toBe('retired')
    expect([B, C].map(status)).toEqual(['admitted', 'admitted'])
  })

  it('PER-7 keeps its record through an alarm about its new node', async () => {
    const { clock, trust, apply } = createProject()
    for (let i = 0; i < 30; i++) trust.observe(A, 'right')
    trust.observe(B, 'finished')
    trust.suspect(B)
    expect(apply(B, RESTORED)).toBe('suspected')
    await clock.advance(2 * HOUR)
    expect(trust.standing(B).zone).toBe('trusted')
  })

  it('PER-7 stays quarantined, even if its wrong result is found after two moves', () => {
    const { apply, status, lie } = createProject()
    apply(B, RESTORED)
    apply(C, { personality: 'p', since: 3 })
    lie(A)
    expect([A, B, C].map(status)).toEqual(['retired', 'retired', 'quarantined'])
  })

  it.each([
    ['old', A],
    ['new', B],
  ])('PER-7 ends neither a quarantine nor a block of its %s node', (_, node) => {
    const { apply, decide, lie } = createProject()
    lie(node)
    decide(node, 'blocked')
    expect([apply(B, RESTORED), decide(B, null)]).toEqual(['blocked', 'quarantined'])
  })

  it.each<[string, Claim]>([
    ['is not newer', { since: 1 }],
    ['names another node', { signedFor: C }],
    ['is dated years ahead', { since: 1e13 }],
  ])('PER-7 moves nothing if its announcement %s', (_, claim) => {
    const { apply, status } = createProject()
    expect([apply(B, { ...RESTORED, ...claim }), status(A)]).toEqual(['invitation-full', 'admitted'])
  })
})

describe('a volunteer’s name', () => {
  function createNamedVolunteer() {
    const { admission, clock, trust } = createProject()
    const apply = (name: string | null, instance: string) => {
      admission.apply(A, {
        v: 3,
        name,
        instance,
        certificate: null,
        isStopped: false,
        invitations: [],
        personality: null,
      })
      return admission.members()[0]?.name
    }
    apply('Attic', 'first')
    return { apply, clock, trust }
  }

  it('BEH-7 is removed at once by the process that gave it', () => {
    expect(createNamedVolunteer().apply(null, 'first')).toBeUndefined()
  })

  it('BEH-7 is removed by another process after ten minutes', async () => {
    const { apply, clock } = createNamedVolunteer()
    expect(apply(null, 'second')).toBe('Attic')
    await clock.advance(HOUR / 6)
    expect(apply(null, 'second')).toBeUndefined()
  })

  it('BEH-7 is neither removed nor changed by a detected impostor', async () => {
    const { apply, clock, trust } = createNamedVolunteer()
    apply(null, 'second')
    // Only a volunteer with a trust record can be suspected.
    trust.reportBehavior(A, 0.9, 'behavior')
    trust.suspect(A)
    await clock.advance(HOUR / 6)
    expect([apply(null, 'second'), apply('Other', 'second')]).toEqual(['Attic', 'Attic'])
  })
})

describe('a replaced personality', () => {
  const claim = (personality: string, node: NodeId, since = 3) => ({
    personality: personality as NodeId,
    node,
    since,
  })

  it('PER-8 no longer moves the standing, which the new one does', () => {
    const { admission, apply, status } = createProject()
    expect(admission.replacePersonality(claim('p', A), claim('q', A))).toBe('voided')
    admission.identify(claim('p', B, 9), claim('p', A))
    admission.replacePersonality(claim('p', B, 9), claim('thief', B), claim('p', A))
    expect([apply(B, { personality: 'p', since: 9 }), status(A)]).toEqual(['invitation-full', 'admitted'])
    expect([apply(C, { personality: 'q', since: 9 }), status(A)]).toEqual(['admitted', 'retired'])
  })

  it.each([
    ['later', B],
    ['first', A],
  ])('PER-8 is void if the %s of two nodes replaces it, which then waits for the researcher', (_, node) => {
    const { admission, database, apply, decide, status } = createProject()
    decide(A, 'approved')
    apply(B, RESTORED)
    expect(admission.replacePersonality(claim('p', node), claim('q', node))).toBe('voided')
    admission.open(database)
    expect([admission.statusOf(node, 'anyone'), admission.isOwn(node)]).toEqual(['waiting', false])
    expect(admission.members()).toMatchObject([{ node, isDisputed: true }])
    for (const personality of ['p', 'q'])
      expect([apply(C, { personality, since: 4 }), status(node)]).toEqual(['invitation-full', 'waiting'])
    expect([decide(node, 'approved'), admission.isOwn(node)]).toEqual(['admitted', true])
    expect(admission.replacePersonality(claim('p', node), claim('q', node))).toBe('voided')
    expect([apply(C, { personality: 'p', since: 5 }), status(node)]).toEqual(['invitation-full', 'admitted'])
    expect([apply(C, { personality: 'q', since: 6 }), status(node)]).toEqual(['admitted', 'retired'])
  })

  it('PER-8 is void once its notice is repeated, if 0.7.0 had kept both codes valid', () => {
    const { admission, database, apply, status } = createProject()
    apply(B, RESTORED)
    database.exec(`UPDATE admission SET value = json_set(value, '$.aliases', json('["q"]')) WHERE key = 'b'`)
    admission.open(database)
    expect(admission.replacePersonality(claim('p', B), claim('q', B))).toBe('voided')
    expect([apply(C, { personality: 'p', since: 4 }), status(B)]).toEqual(['invitation-full', 'waiting'])
  })

  it('BEH-7 is announced as a change once, so that it is backed up', () => {
    const { admission } = createProject()
    const changes: unknown[] = []
    admission.onChange((node) => changes.push(node))
    for (let i = 0; i < 2; i++)
      expect(admission.replacePersonality(claim('p', A), claim('q', A))).toBe('voided')
    expect(changes).toEqual([A])
  })

  it('BEH-7 moves no standing when its notice is repeated', () => {
    const { admission, apply, decide, status } = createProject()
    admission.replacePersonality(claim('p', A), claim('q', A))
    decide(B, 'blocked')
    const repeat = () => admission.replacePersonality(claim('p', A, 20), claim('q', A, 20), claim('p', B, 9))
    expect([repeat(), status(A)]).toEqual(['voided', 'admitted'])
    apply(C, { personality: 'q', since: 9 })
    expect([repeat(), status(A), status(C)]).toEqual(['voided', 'retired', 'admitted'])
  })

  it('PER-8 gives a thief nothing who replaces it first, and the researcher returns the standing', () => {
    const { admission, apply, decide, status } = createProject()
    decide(C, 'approved')
    apply(C)
    apply(B, RESTORED)
    apply(B, { personality: C, since: 3 })
    admission.replacePersonality(claim(C, B), claim('thief', B))
    admission.replacePersonality(claim('p', A, 4), claim('q', A))
    expect([A, B].map(status)).toEqual(['retired', 'waiting'])
    admission.transfer(B, A)
    expect(apply(A, { personality: 'q', since: 4 })).toBe('admitted')
    for (const personality of ['p', 'thief', C])
      expect([apply(B, { personality, since: 5 }), status(A)]).toEqual(['retired', 'admitted'])
  })

  it('PER-8 moves the standing again once the project forgets the computer that replaced it', () => {
    const { admission, database, apply, decide, status } = createProject()
    admission.replacePersonality(claim('p', A), claim('thief', A))
    decide(B, 'approved')
    apply(B, { personality: 'p', since: 4 })
    decide(A, 'forgotten')
    expect(admission.replacePersonality(claim('p', A), claim('thief', A))).toBe('shared')
    admission.change(B, { label: 'new' })
    admission.open(database)
    expect([apply(B, { personality: 'p', since: 5 }), status(A)]).toEqual(['admitted', 'retired'])
  })
})

it('PER-7 a standing moves to at most 32 new nodes', () => {
  const { apply } = createProject()
  const statuses = Array.from({ length: 33 }, (_, i) =>
    apply(`n${i}` as NodeId, { personality: 'p', since: i + 2 }),
  )
  expect(statuses).toEqual([...Array(32).fill('admitted'), 'invitation-full'])
})

it('CMP-16 withdrawing an invitation keeps the others', () => {
  const { admission, clock } = createProject()
  admission.addInvitation({
    id: 'class',
    secret: 't',
    until: clock.now() + DAY,
    maxMachines: null,
    isOwn: false,
  })
  admission.withdrawInvitation('lab')
  expect(admission.invitations()).toMatchObject([{ id: 'class' }])
})

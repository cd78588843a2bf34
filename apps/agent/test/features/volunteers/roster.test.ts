import { type VolunteerQuery, volunteerRoutes } from '@askee/client'
import type { RevokedToken } from '@askee/consent'
import { type CampaignId, ListenerSet, type NodeId, silentLogger } from '@askee/core'
import { VirtualTime } from '@askee/core/testing'
import { DAY, HOUR, MINUTE } from '@askee/core/units'
import type { CampaignSummary, Member, VolunteerActivity, VolunteerLoad } from '@askee/requester'
import { openDatabase, TRUST_MIGRATIONS } from '@askee/store'
import { createTrustStore, type VolunteerTable } from '@askee/trust'
import fastify from 'fastify'
import { describe, expect, it, onTestFinished } from 'vitest'
import { createVolunteerRoster, listActiveVolunteers } from '../../../src/features/volunteers/roster.ts'
import { createVolunteerHandlers } from '../../../src/features/volunteers/routes.ts'
import { registerRoutes } from '../../../src/http/register-routes.ts'

const rethrow = (error: unknown): never => {
  throw error
}

/** A roster on a real table, with a requester and a mesh that the test controls. */
async function createFixture(capacity?: number) {
  const time = new VirtualTime()
  const database = openDatabase(':memory:', TRUST_MIGRATIONS)
  onTestFinished(() => void database.close())
  const ports = { clock: time, timers: time, logger: silentLogger }
  const trust = createTrustStore({ database, ...ports })
  const loads = new ListenerSet<[VolunteerLoad]>(rethrow)
  const peers = new ListenerSet<[NodeId, 'connected' | 'disconnected']>(rethrow)
  const revoked = new ListenerSet<[{ tokens: readonly RevokedToken[] }]>(rethrow)
  const connected = new Set<string>()
  const activities: [string, VolunteerActivity][] = []
  const campaigns: Partial<CampaignSummary>[] = []
  /** The nodes of each write. */
  const writes: string[][] = []
  const table: VolunteerTable = {
    all: trust.volunteers.all,
    write(changed, deleted) {
      writes.push(Array.from(changed, ({ node }) => node))
      trust.volunteers.write(changed, deleted)
    },
  }
  const mesh = { isConnected: (node: NodeId) => connected.has(node), onPeer: peers.add.bind(peers) }
  const requester = {
    onVolunteerLoad: loads.add.bind(loads),
    volunteerActivities: () => activities as [NodeId, VolunteerActivity][],
    list: () => campaigns as CampaignSummary[],
    transfers: () => [],
    admission: {
      members: (nodes: Iterable<NodeId> = []) =>
        Array.from(new Set(nodes), (node) => {
          const standing = trust.restriction(node) ?? { status: 'admitted', until: null }
          return { node, status: 'admitted', standing, seen: time.now() } as Member
        }),
    },
  }
  const revocations = { onRevoked: revoked.add.bind(revoked) }
  const roster = createVolunteerRoster({ ...ports, table, requester, mesh, revocations }, capacity)
  await roster.start()
  const server = fastify()
  registerRoutes(server, createVolunteerHandlers({ roster, requester, mesh, clock: time }))
  const consentExpires = time.now() + 200 * DAY
  const report = (node: string, load: Partial<VolunteerLoad> = {}): void => {
    const defaults = { campaign: 'a' as CampaignId, slots: 2, tasks: 0, consent: 'first', consentExpires }
    loads.emit({ ...defaults, node: node as NodeId, ...load })
  }
  const get = (query: object) =>
    server.inject(`/v1/volunteers?${new URLSearchParams(query as Record<string, string>)}`)
  return {
    ...{ time, roster, trust, table, writes, activities, campaigns, connected, report, get },
    offer(node: string, load: Partial<VolunteerLoad> = {}): void {
      connected.add(node)
      report(node, load)
    },
    disconnect(node: string): void {
      connected.delete(node)
      peers.emit(node as NodeId, 'disconnected')
    },
    revoke: (subject: string, id: string) => revoked.emit({ tokens: [{ id, subject } as RevokedToken] }),
    page: async (query: VolunteerQuery = {}) =>
      volunteerRoutes.volunteers.response?.parse((await get(query)).json()),
    taskTime: () => roster.list()[0]?.taskTime,
  }
}

describe('the volunteer roster', () => {
  it('NET-7 counts the time of short tasks, and none for queued tasks', async () => {
    const { time, offer, taskTime } = await createFixture()
    offer('anna', { tasks: 3 })
    await time.advance(40)
    offer('anna', { tasks: 1 })
    await time.advance(15)
    offer('anna', { tasks: 0 })
    await time.advance(HOUR)
    expect(taskTime()).toBe(2 * 40 + 15)
  })

  it('NET-7 counts a slot once although several campaigns use it', async () => {
    const { time, offer, taskTime } = await createFixture()
    offer('anna', { tasks: 2 })
    offer('anna', { tasks: 2, campaign: 'b' as CampaignId })
    await time.advance(1000)
    offer('anna', { tasks: 0 })
    await time.advance(1000)
    expect(taskTime()).toBe(4000)
  })

  it('NET-7 counts no time after a volunteer disconnects, and records when that was', async () => {
    const { time, roster, offer, report, disconnect } = await createFixture()
    offer('anna', { tasks: 1 })
    await time.advance(1000)
    disconnect('anna')
    const lastSeen = time.now()
    await time.advance(HOUR)
    report('anna', { tasks: 0 })
    expect(roster.list()).toMatchObject([{ taskTime: 1000, lastSeen, isConnected: false }])
  })

  it('NET-7 stores the time of a long task while it runs, and writes only changed records', async () => {
    const { time, table, writes, offer } = await createFixture()
    offer('anna', { tasks: 1 })
    offer('bert')
    await time.advance(3 * MINUTE)
    expect(writes).toEqual([['anna', 'bert'], ['anna'], ['anna']])
    expect(table.all()).toMatchObject([{ taskTime: 3 * MINUTE }, { taskTime: 0 }])
  })

  it('CON-9 deletes a volunteer 90 days after its consent has ended, and a restarted campaign does not restore it', async () => {
    const { time, roster, table, offer, report, disconnect } = await createFixture()
    offer('anna')
    disconnect('anna')
    await time.advance(289 * DAY)
    expect(table.all()).toHaveLength(1)
    await time.advance(3 * DAY)
    report('anna')
    expect([roster.list(), table.all()]).toEqual([[], []])
  })

  it('NET-4 counts a consent from the agreement until it is revoked or expires, also across a restart', async () => {
    const { roster, time, offer, revoke } = await createFixture()
    const nodes = ['agreed', 'withdrew', 'worked', 'revoked', 'unknown'] as NodeId[]
    for (const node of nodes.slice(0, 2)) roster.recordAgreement(node)
    for (const node of nodes.slice(2, 4)) offer(node, { consentExpires: time.now() + DAY })
    expect(nodes.filter(roster.hasConsent)).toEqual(nodes.slice(0, 4))
    roster.endAgreement('withdrew' as NodeId)
    revoke('revoked', 'first')
    await roster.stop()
    await roster.start()
    expect(nodes.filter(roster.hasConsent)).toEqual(['agreed', 'worked'])
    await time.advance(DAY)
    expect(nodes.filter(roster.hasConsent)).toEqual(['agreed'])
  })

  it('NET-7 names the volunteers that keep their priority after a restart', async () => {
    const { time, roster, table, offer, revoke } = await createFixture()
    offer('anna', { tasks: 2 })
    offer('bert', { tasks: 1 })
    offer('revoked', { tasks: 1 })
    offer('idle')
    await time.advance(1000)
    revoke('revoked', 'first')
    await roster.stop()
    expect(listActiveVolunteers(table, time.now())).toEqual(['bert', 'anna'])
  })

  it('NET-5 keeps a volunteer that worked when new nodes fill the roster', async () => {
    const { time, roster, table, offer, disconnect } = await createFixture(20)
    offer('anna', { tasks: 1 })
    await time.advance(1000)
    disconnect('anna')
    for (let i = 0; i < 100; i++) {
      offer(`new${i}`)
      disconnect(`new${i}`)
    }
    await roster.stop()
    expect(table.all().length).toBeLessThanOrEqual(20)
    expect(table.all()[0]).toMatchObject({ node: 'anna', taskTime: 1000 })
  })
})

describe('GET /v1/volunteers', () => {
  it('NET-7 gives each volunteer one state, and totals without the CPUs that are not on offer', async () => {
    const { trust, activities, connected, offer, disconnect, revoke, page } = await createFixture()
    offer('works', { tasks: 1 })
    for (const node of ['frozen', 'silent', 'left', 'revoked', 'impostor']) offer(node)
    activities.push(['works', 'ready'], ['works', 'working'], ['frozen', 'frozen'], ['left', 'ready'])
    activities.push(['unknown', 'paused'], ['revoked', 'gone'])
    connected.add('unknown')
    disconnect('left')
    revoke('revoked', 'first')
    offer('revoked')
    revoke('silent', 'another')
    trust.observe('impostor' as NodeId, 'finished')
    trust.suspect('impostor' as NodeId)
    const found = await page({ sort: 'state' })
    expect(found?.volunteers.map(({ node, state }) => `${node} ${state}`)).toEqual([
      ...['works working', 'frozen in-use', 'unknown paused', 'impostor excluded'],
      ...['silent no-offer', 'revoked consent-ended', 'left offline'],
    ])
    expect(found?.totals).toMatchObject({ volunteers: 7, cpus: 6, busyCpus: 1, states: { offline: 1 } })
    offer('revoked', { consent: 'second' })
    expect((await page({ state: 'consent-ended' }))?.matches).toBe(0)
  })

  it.for([
    [undefined, 'no-offer'],
    ['disk-full', 'no-task'],
  ] as const)(
    'NET-7 if a job is stalled by %s, a volunteer without an offer is %s',
    async ([stalled, state]) => {
      const { campaigns, offer, page } = await createFixture()
      offer('a')
      campaigns.push({ state: 'running', ...(stalled && { stalled }) })
      expect((await page())?.totals.states).toEqual({ [state]: 1 })
    },
  )

  it('NET-7 searches, filters, sorts and pages, with totals of all volunteers', async () => {
    const { offer, disconnect, page } = await createFixture()
    for (let slots = 1; slots <= 30; slots++) offer(`Node${slots}`, { slots })
    disconnect('Node19')
    const found = await page({ search: 'nODE1', state: 'no-task', sort: 'cpus', offset: 1, limit: 2 })
    expect(found?.volunteers.map(({ node }) => node)).toEqual(['Node17', 'Node16'])
    expect([found?.matches, found?.totals.volunteers]).toEqual([10, 30])
  })

  it.each([{ limit: -1 }, { limit: 100_001 }, { state: 'asleep' }, { page: 2 }])(
    'DSH-2 rejects the query %o',
    async (query) => {
      const { get } = await createFixture()
      expect((await get(query)).json()).toMatchObject({ code: 'codec/schema' })
    },
  )
})

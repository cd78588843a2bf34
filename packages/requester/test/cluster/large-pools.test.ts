import { applicationResponseSchema } from '@askee/compute-protocol/admission'
import { COMPUTE_PROTOCOL_IDS } from '@askee/compute-protocol/names'
import { CAMPAIGN_TOPIC } from '@askee/compute-protocol/topic'
import {
  AskeeError,
  decode,
  encode,
  type LeaseId,
  type Mesh,
  type NodeId,
  type ProtocolName,
} from '@askee/core'
import { createMemoryBlockStore, overrideMethods } from '@askee/core/testing'
import { createIdentity } from '@askee/keys'
import { describe, expect, it, onTestFinished } from 'vitest'
import type { CampaignEvent, Requester } from '../../src/api.ts'
import {
  allowHeartbeatInterval,
  findLostLeases,
  heartbeatInterval,
  initialLivenessState,
  monitorLease,
  recordHeartbeat,
} from '../../src/coordinator/liveness.ts'
import { CoordinatorPacer } from '../../src/coordinator/pacing.ts'
import { CoordinatorDriver } from '../support/coordinator-driver.ts'
import { Cluster, createCampaignSpec, expectFinished, PLAIN_APPLICATION } from './support/cluster.ts'
import { honestTask, type TaskFunction } from './support/function-executor.ts'

const MINUTE = 60_000
const HOUR = 60 * MINUTE
const RARE_ANNOUNCEMENTS = { announceFirst: HOUR, announceLongest: HOUR }
const endlessTask: TaskFunction = () => new Promise(() => {})

function poolOf(size: number): CoordinatorDriver {
  const driver = new CoordinatorDriver()
  for (let i = 0; i < size; i++) driver.join(`n${i}`)
  return driver
}

function startCluster(): Cluster {
  const cluster = new Cluster()
  onTestFinished(() => cluster.stop())
  return cluster
}

function eventsOf(requester: Requester): CampaignEvent[] {
  const events: CampaignEvent[] = []
  requester.onEvent((event) => void events.push(event))
  return events
}

/** Records the requests that are sent through the meshes that `wrapMesh` returns. */
function recordRequests() {
  const sent: { to: NodeId; protocol: ProtocolName }[] = []
  const wrapMesh = (mesh: Mesh): Mesh =>
    overrideMethods(mesh, {
      request: (to, protocol, body, options) => {
        sent.push({ to, protocol })
        return mesh.request(to, protocol, body, options)
      },
    })
  const count = (name: keyof typeof COMPUTE_PROTOCOL_IDS): number =>
    sent.filter(({ protocol }) => protocol === COMPUTE_PROTOCOL_IDS[name]).length
  return { sent, wrapMesh, count }
}

describe('the coordinator of a large pool', () => {
  it.for([200, 2000])('NET-7 visits a constant number of nodes per event in a pool of %i', (size) => {
    const { state, now } = poolOf(size)
    const pacer = new CoordinatorPacer()
    const events = 10_000
    const rounds = Array.from({ length: events }).filter(() => pacer.shouldAssign(state, 1, now)).length
    expect((rounds * size) / events).toBeGreaterThan(8)
    expect((rounds * size) / events).toBeLessThan(17)
  })

  it('NET-7 runs a postponed assignment round and sweep without further events', () => {
    const { state, now } = poolOf(2000)
    const pacer = new CoordinatorPacer()
    const dueAt = (time: number) => [pacer.shouldAssign(state, 0, time), pacer.shouldSweep(state, time)]
    expect([now, now + 100, now + 10_000].map(dueAt)).toEqual([
      [true, true],
      [false, false],
      [true, true],
    ])
  })

  it('NET-7 gives no spare lease to a node that would hand it back', () => {
    const driver = new CoordinatorDriver({ f: 0, count: 10 })
    driver.join('a')
    const leases = driver.assign()
    driver.now += MINUTE
    driver.vote(leases, () => 'right')
    expect([leases.length, driver.assign().length]).toEqual([2, 1])
  })
})

describe('heartbeats', () => {
  it('NET-7 slow down for large pools and long tasks only', () => {
    expect(heartbeatInterval(20, MINUTE)).toBe(0)
    expect(heartbeatInterval(20, 8 * HOUR)).toBe(30_000)
    for (const nodes of [1000, 5000]) expect(nodes / (heartbeatInterval(nodes, 0) / 1000)).toBe(10)
  })

  it('CMP-4 time out by the interval of each node', () => {
    const liveness = initialLivenessState(5000)
    for (const node of ['paced', 'older']) monitorLease(liveness, node as LeaseId, node as NodeId, 0, HOUR)
    allowHeartbeatInterval(liveness, 'paced' as NodeId, 20_000)
    const lostAt = (now: number) => findLostLeases(liveness, now).map(({ node }) => node)
    expect([5000, 44_000, 45_000].map(lostAt)).toEqual([['older'], [], ['paced']])
  })

  it('CMP-4 keep the long interval of one consent while another consent has a short one', () => {
    const liveness = initialLivenessState(5000)
    const node = 'node' as NodeId
    const beat = (lease: string, interval: number, now: number): void => {
      recordHeartbeat(liveness, node, [lease as LeaseId], now)
      allowHeartbeatInterval(liveness, node, interval)
    }
    for (const lease of ['slow', 'quick']) monitorLease(liveness, lease as LeaseId, node, 0, HOUR)
    beat('slow', 20_000, 0)
    let now = 0
    while (now < MINUTE && findLostLeases(liveness, now).length === 0) {
      now += 1000
      beat('quick', 0, now)
    }
    expect(now).toBeGreaterThan(40_000)
    expect(now).toBeLessThan(46_000)
  })

  it('GOV-5 NET-7 pause during a long task, but report its freezing at once', async () => {
    const cluster = startCluster()
    let ahead = 0
    const clock = { now: () => cluster.time.now() + ahead, monotonic: () => cluster.time.monotonic() }
    const requester = await cluster.requester(':memory:', { clock })
    const events = eventsOf(requester)
    const { wrapMesh, count } = recordRequests()
    const { worker } = await cluster.volunteer(endlessTask, { wrapMesh })
    await requester.submit(createCampaignSpec(1, { f: 0, deadline: HOUR }))
    await cluster.eventually(() => count('bufferedHeartbeat')).toBeGreaterThan(2)
    ahead = 30 * MINUTE
    await cluster.time.sleep(3000)
    const before = count('bufferedHeartbeat')
    // Longer than the default silence timeout.
    await cluster.time.sleep(10_000)
    expect(count('bufferedHeartbeat')).toBe(before)
    worker.admit('frozen')
    await cluster.time.sleep(3000)
    expect(count('bufferedHeartbeat')).toBe(before + 1)
    await cluster
      .eventually(() => events.filter(({ type }) => type === 'lease-lost'))
      .toMatchObject([{ reason: 'frozen' }])
  })
})

describe('offers', () => {
  it('NET-7 are not repeated at each announcement unless they change', async () => {
    const cluster = startCluster()
    const requester = await cluster.requester(':memory:', { announceLongest: 1000 })
    const { wrapMesh, count } = recordRequests()
    const { worker, mesh } = await cluster.volunteer(endlessTask, { wrapMesh })
    let announcements = 0
    mesh.subscribe(CAMPAIGN_TOPIC, () => void announcements++)
    await requester.submit(createCampaignSpec(1, { f: 0 }))
    await cluster.eventually(() => announcements).toBeGreaterThan(8)
    expect(count('offer')).toBe(1)
    worker.setSlots(2)
    await cluster.eventually(() => count('offer')).toBe(2)
  })

  it('NET-7 need no announcement when a volunteer connects or ends a pause', async () => {
    const cluster = startCluster()
    const requester = await cluster.requester(':memory:', RARE_ANNOUNCEMENTS)
    const id = await requester.submit(createCampaignSpec(1, { f: 0 }))
    const { worker } = await cluster.volunteer(honestTask, { asksForCampaigns: true })
    await expectFinished(requester, id)
    worker.admit('nothing')
    const next = await requester.submit(createCampaignSpec(2, { f: 0 }))
    await cluster.eventually(() => requester.report(next).volunteers.paused).toBe(1)
    worker.admit('all')
    expect((await requester.wait(next)).state).toBe('finished')
  })

  it('NET-7 are spread over a time that grows with the connected crowd, before any of it has offered', async () => {
    const cluster = startCluster()
    const requester = await cluster.requester()
    const { mesh } = await cluster.volunteer(honestTask)
    const spread = async (): Promise<number> => {
      const body = await mesh.request(
        requester.mesh.self,
        COMPUTE_PROTOCOL_IDS.applyForStanding,
        encode(PLAIN_APPLICATION),
      )
      return decode(body, applicationResponseSchema, 1024).spread
    }
    expect(await spread()).toBe(0)
    for (let i = 0; i < 149; i++) await cluster.node(createIdentity(cluster.random), createMemoryBlockStore())
    expect(await spread()).toBe(7500)
  })

  it('NET-7 are retried while the requester is busy', async () => {
    const cluster = startCluster()
    const requester = await cluster.requester(':memory:', RARE_ANNOUNCEMENTS)
    let refusals = 3
    await cluster.volunteer(honestTask, {
      wrapMesh: (mesh) =>
        overrideMethods(mesh, {
          request: async (to, protocol, body, options) => {
            if (protocol === COMPUTE_PROTOCOL_IDS.offer && refusals-- > 0)
              throw new AskeeError('mesh/rate-limited', 'busy')
            return mesh.request(to, protocol, body, options)
          },
        }),
    })
    const { state } = await requester.wait(await requester.submit(createCampaignSpec(1, { f: 0 })))
    expect([state, refusals < 0]).toEqual(['finished', true])
  })
})

it('NET-7 a requester sends few first assignments at a time, and loses none of the leases that wait', async () => {
  const cluster = startCluster()
  const proceed = Promise.withResolvers<void>()
  let sent = 0
  const requester = await cluster.requester(':memory:', {}, (mesh) =>
    overrideMethods(mesh, {
      request: async (to, protocol, body, options) => {
        if (protocol === COMPUTE_PROTOCOL_IDS.assign && ++sent > 0) await proceed.promise
        return mesh.request(to, protocol, body, options)
      },
    }),
  )
  const events = eventsOf(requester)
  await cluster.volunteers(20, honestTask)
  const id = await requester.submit(createCampaignSpec(40, { f: 0 }))
  await cluster.eventually(() => events.filter(({ type }) => type === 'assigned').length).toBe(40)
  expect(sent).toBe(16)
  proceed.resolve()
  expect((await requester.wait(id)).state).toBe('finished')
  expect(events.filter(({ type }) => type === 'lease-lost')).toEqual([])
})

describe('a requester that restarts with a large pool', () => {
  it('CMP-2 NET-7 waits for its volunteers without dialing them or losing a lease', async () => {
    const journal = 'journal.db'
    const cluster = startCluster()
    const proceed = Promise.withResolvers<void>()
    const volunteers = await cluster.volunteers(32, async (request) => {
      await proceed.promise
      return honestTask(request)
    })
    // Reveal requests are not delivered, so that some are outstanding at the restart.
    const revealing = Promise.withResolvers<void>()
    const first = await cluster.requester(journal, {}, (mesh) =>
      overrideMethods(mesh, {
        request: (to, protocol, body, options) => {
          if (protocol !== COMPUTE_PROTOCOL_IDS.reveal) return mesh.request(to, protocol, body, options)
          revealing.resolve()
          cluster.network.partition([mesh.self])
          return new Promise(() => {})
        },
      }),
    )
    const id = await first.submit(createCampaignSpec(64, { f: 0 }))
    await cluster
      .eventually(() => volunteers.every(({ worker }) => worker.status().leases.length === 2))
      .toBe(true)
    proceed.resolve()
    await revealing.promise
    await first.stop()
    await first.mesh.stop()

    const { sent, wrapMesh } = recordRequests()
    const second = await cluster.requester(journal, {}, wrapMesh)
    const events = eventsOf(second)
    // Longer than the silence and reveal timeouts, but within the time to reconnect.
    await cluster.time.sleep(62_000)
    expect(sent).toEqual([])
    cluster.network.heal()
    const { tasks } = await second.wait(id)
    expect(events.filter(({ type }) => type === 'lease-lost')).toEqual([])
    expect(tasks.filter(({ state, replicas }) => state !== 'accepted' || replicas !== 1)).toEqual([])
  })
})

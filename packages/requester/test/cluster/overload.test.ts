import { COMPUTE_PROTOCOL_IDS } from '@askee/compute-protocol/names'
import { AskeeError, type Mesh, type Milliseconds, type ProtocolName } from '@askee/core'
import { overrideMethods } from '@askee/core/testing'
import { HOUR, MINUTE, SECOND } from '@askee/core/units'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import type { Requester } from '../../src/api.ts'
import { Cluster, createCampaignSpec } from './support/cluster.ts'
import { honestTask, type TaskFunction } from './support/function-executor.ts'

const REPLICAS = 3

let cluster: Cluster
beforeEach(() => {
  cluster = new Cluster()
})
afterEach(() => cluster.stop())

/** Delays the delivery of requests. As on a real connection, a request arrives even if its sender has stopped waiting. */
function delaying(delayOf: (protocol: ProtocolName) => Milliseconds): (mesh: Mesh) => Mesh {
  const { time } = cluster
  return (mesh) =>
    overrideMethods(mesh, {
      request: (to, protocol, body, { timeout = 10 * SECOND } = {}) =>
        new Promise((resolve, reject) => {
          const cancel = time.after(timeout, () => reject(new AskeeError('mesh/timeout', protocol)))
          time.after(delayOf(protocol), () => {
            mesh.request(to, protocol, body).then(resolve, reject).finally(cancel)
          })
        }),
    })
}

function taking(duration: Milliseconds): TaskFunction {
  return async (request) => {
    await cluster.time.sleep(duration)
    return honestTask(request)
  }
}

async function submit(requester: Requester, tasks: number) {
  const seen = { assigned: 0, lost: [] as string[] }
  requester.onEvent((event) => {
    if (event.type === 'assigned') seen.assigned++
    if (event.type === 'lease-lost') seen.lost.push(event.reason)
  })
  const resources = { ...createCampaignSpec(0).resources, wallTime: 10 * MINUTE }
  const id = await requester.submit(createCampaignSpec(tasks, { resources, deadline: HOUR }))
  return { seen, finished: () => requester.wait(id) }
}

describe('overloaded nodes', () => {
  it('CMP-4 lose no result if every reveal takes longer than the request timeout', async () => {
    const slow = delaying((protocol) => (protocol === COMPUTE_PROTOCOL_IDS.reveal ? 12 * SECOND : 0))
    const requester = await cluster.requester(':memory:', {}, slow)
    await cluster.volunteers(3)
    const { seen, finished } = await submit(requester, 6)
    await finished()
    expect(seen).toEqual({ assigned: 6 * REPLICAS, lost: [] })
  })

  it('CMP-4 keep a lease whose assignment is queued while heartbeats arrive', async () => {
    let sent = 0
    const slow = delaying((protocol) =>
      protocol === COMPUTE_PROTOCOL_IDS.assign && ++sent > 3 ? 12 * SECOND : 0,
    )
    const requester = await cluster.requester(':memory:', {}, slow)
    await cluster.volunteers(3, taking(20 * SECOND))
    const { seen, finished } = await submit(requester, 6)
    await finished()
    expect(seen).toEqual({ assigned: 6 * REPLICAS, lost: [] })
  })

  it('CMP-4 get no further leases while they are silent', async () => {
    const requester = await cluster.requester()
    await cluster.volunteers(5, taking(10 * SECOND))
    const { seen } = await submit(requester, 100)
    await cluster.time.sleep(15 * SECOND)
    cluster.network.drop(() => true)
    await cluster.time.sleep(20 * SECOND)
    const { assigned } = seen
    await cluster.time.sleep(3 * MINUTE)
    expect(seen.assigned).toBe(assigned)
  })

  it('CMP-4 lose leases only in the first of many stalls', async () => {
    const { time } = cluster
    const stalling = delaying(() => Math.max(0, 20 * SECOND - (time.monotonic() % (30 * SECOND))))
    const requester = await cluster.requester(':memory:', {}, stalling)
    for (let i = 0; i < 3; i++) await cluster.volunteer(taking(15 * SECOND), { wrapMesh: stalling })
    const { seen, finished } = await submit(requester, 20)
    await finished()
    expect(seen.assigned).toBe(20 * REPLICAS)
    expect(seen.lost.length).toBeLessThanOrEqual(2 * REPLICAS)
  })

  it('CMP-4 do not count their own late timers as the silence of volunteers', async () => {
    const { time } = cluster
    // By this clock, each check of the requester is 0.9 seconds late, and heartbeats are 11 seconds apart.
    const clock = { now: () => time.now(), monotonic: () => 5.5 * time.monotonic() }
    const requester = await cluster.requester(':memory:', { clock })
    const init = { heartbeatPeriod: 2 * SECOND }
    for (let i = 0; i < 3; i++) await cluster.volunteer(taking(10 * SECOND), { init })
    const { seen, finished } = await submit(requester, 4)
    await finished()
    expect(seen).toEqual({ assigned: 4 * REPLICAS, lost: [] })
  })

  it('CMP-4 wait for volunteers that their own stall has disconnected', async () => {
    const { time, network } = cluster
    let stalled = 0
    const clock = { now: () => time.now() + stalled, monotonic: () => time.monotonic() + stalled }
    const requester = await cluster.requester(':memory:', { clock })
    await cluster.volunteers(3, taking(MINUTE))
    const { seen, finished } = await submit(requester, 2)
    await cluster.eventually(() => seen.assigned).toBe(2 * REPLICAS)
    await time.sleep(2 * SECOND)
    stalled = 45 * SECOND
    network.partition([requester.mesh.self])
    await time.sleep(30 * SECOND)
    network.heal()
    await finished()
    expect(seen).toEqual({ assigned: 2 * REPLICAS, lost: [] })
  })

  it('NET-5 get an offer only until the volunteer has waited long enough for the response', async () => {
    const requester = await cluster.requester()
    let offers = 0
    const wrapMesh = delaying((protocol) => {
      if (protocol !== COMPUTE_PROTOCOL_IDS.offer) return 0
      offers++
      return 8 * SECOND
    })
    await cluster.volunteer(taking(MINUTE), { wrapMesh })
    await submit(requester, 1)
    await cluster.time.sleep(40 * SECOND)
    expect(offers).toBe(2)
  })

  it('NET-5 get fewer heartbeats while they do not respond', async () => {
    const requester = await cluster.requester()
    let isStalled = false
    let heartbeats = 0
    const wrapMesh = delaying((protocol) => {
      if (isStalled && protocol.includes('heartbeat')) heartbeats++
      return isStalled ? HOUR : 0
    })
    for (let i = 0; i < 3; i++) await cluster.volunteer(taking(5 * MINUTE), { wrapMesh })
    await submit(requester, 1)
    await cluster.time.sleep(10 * SECOND)
    isStalled = true
    await cluster.time.sleep(2 * MINUTE)
    expect(heartbeats / 3).toBeLessThan(30)
  })

  it('NET-5 get each commitment once and without a backoff, after the first has timed out', async () => {
    const requester = await cluster.requester()
    let commitments = 0
    const wrapMesh = delaying((protocol) => {
      if (protocol !== COMPUTE_PROTOCOL_IDS.commit) return 0
      commitments++
      return 8 * SECOND
    })
    for (let i = 0; i < 3; i++) await cluster.volunteer(taking(20 * SECOND), { wrapMesh })
    const began = cluster.time.now()
    await (await submit(requester, 6)).finished()
    expect(cluster.time.now() - began).toBeLessThan((6 * 20 + 8 + 5) * SECOND)
    expect(commitments).toBeLessThanOrEqual((6 + 1) * REPLICAS)
  })
})

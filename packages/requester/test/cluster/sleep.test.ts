import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { resolveRequesterInit } from '../../src/init.ts'
import { Cluster, createCampaignSpec } from './support/cluster.ts'
import { honestTask, type TaskFunction } from './support/function-executor.ts'

/** How long a reconnected node has to report its leases. */
const SILENCE = resolveRequesterInit({ journal: ':memory:' }).silence
/** Duration of the simulated sleep: longer than both `SILENCE` and the disconnect grace period. */
const SLEEP = 1.5 * SILENCE
const MINUTE = 60_000

let cluster: Cluster
beforeEach(() => {
  cluster = new Cluster()
})
afterEach(() => cluster.stop())

describe('a campaign with sleeping machines or skewed clocks', () => {
  it('CMP-4 waits for its only volunteer during a long disconnection', async () => {
    const requester = await cluster.requester()
    const wake = Promise.withResolvers<void>()
    const task: TaskFunction = async (request) => {
      await wake.promise
      return honestTask(request)
    }
    const volunteer = await cluster.volunteer(task)
    const lost: string[] = []
    requester.onEvent((event) => {
      if (event.type === 'lease-lost') lost.push(event.reason)
    })
    const id = await requester.submit(createCampaignSpec(3, { f: 0, deadline: MINUTE }))
    const isRunning = (): boolean => volunteer.worker.status().leases.some(({ state }) => state === 'running')
    await cluster.eventually(isRunning).toBe(true)
    cluster.network.partition([volunteer.id])
    await cluster.time.sleep(SLEEP)
    await cluster.eventually(() => lost.length).toBeGreaterThan(0)
    expect(requester.report(id).tasks.map(({ state }) => state)).not.toContain('undecidable')
    cluster.network.heal()
    await requester.mesh.dial(volunteer.mesh.addresses()[0]!)
    wake.resolve()
    const { tasks, accused } = await requester.wait(id)
    expect(tasks.map(({ state }) => state)).toEqual(['accepted', 'accepted', 'accepted'])
    expect(accused).toEqual([])
    // It finished what it had started, and no task was assigned twice.
    expect(tasks[0]?.replicas).toBe(1)
  })

  it('CMP-4 CMP-13 times out neither its volunteers nor itself after the requester has slept', async () => {
    // Simulates sleep: the clocks advance while nothing runs.
    let slept = 0
    const clock = {
      now: () => cluster.time.now() + slept,
      monotonic: () => cluster.time.monotonic() + slept,
    }
    const requester = await cluster.requester(':memory:', { clock })
    const wake = Promise.withResolvers<void>()
    const volunteer = await cluster.volunteer(async (request) => {
      await wake.promise
      return honestTask(request)
    })
    const lost: string[] = []
    requester.onEvent((event) => {
      if (event.type === 'lease-lost') lost.push(event.reason)
    })
    const id = await requester.submit(
      createCampaignSpec(1, { f: 0, deadline: 2 * MINUTE, deadlineFrom: 'progress' }),
    )
    const isRunning = (): boolean => volunteer.worker.status().leases.some(({ state }) => state === 'running')
    await cluster.eventually(isRunning).toBe(true)
    slept = 5 * MINUTE
    // Several sweeps.
    await cluster.time.sleep(SILENCE / 2)
    wake.resolve()
    const { tasks } = await requester.wait(id)
    expect(lost).toEqual([])
    expect(tasks[0]).toMatchObject({ state: 'accepted', replicas: 1 })
  })

  it.each([
    { which: 'ahead', minutes: 4 },
    { which: 'behind', minutes: -4 },
  ])("CMP-10 finishes when the requester's clock is four minutes $which", async ({ minutes }) => {
    const now = (): number => cluster.time.now() + minutes * MINUTE
    const clock = { now, monotonic: () => cluster.time.monotonic() }
    const requester = await cluster.requester(':memory:', { clock })
    await cluster.volunteers(3)
    const { tasks } = await requester.wait(
      await requester.submit(createCampaignSpec(2, { deadline: 10 * MINUTE })),
    )
    expect(tasks.map(({ state }) => state)).toEqual(['accepted', 'accepted'])
  })
})

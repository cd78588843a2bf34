import { COMPUTE_PROTOCOL_IDS } from '@askee/compute-protocol/names'
import { encode } from '@askee/core'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import type { Campaign } from '../../src/campaigns/campaign.ts'
import { changedLoads, listActivities } from '../../src/volunteers/volunteer-activity.ts'
import { CoordinatorDriver } from '../support/coordinator-driver.ts'
import { Cluster, createCampaignSpec, expectFinished } from './support/cluster.ts'
import { honestTask, neverEndingTask } from './support/function-executor.ts'

const TASKS = 30

let cluster: Cluster
beforeEach(() => {
  cluster = new Cluster()
})
afterEach(() => cluster.stop())

/** A campaign whose inputs begin with `tag`. */
function tagged(tag: number, count: number, priority = 0) {
  const inputs = Array.from({ length: count }, (_, i) => Uint8Array.of(tag, i))
  const spec = createCampaignSpec(count, { f: 0, inputs, priority })
  return { ...spec, resources: { ...spec.resources, wallTime: 60_000 } }
}

/** Starts a campaign on one volunteer, whose fourth task runs until `proceed` is called. Waits until it has buffered more. */
async function startBufferedCampaign() {
  const requester = await cluster.requester()
  const started: number[] = []
  const { promise: mayProceed, resolve: proceed } = Promise.withResolvers<void>()
  const { worker, mesh } = await cluster.volunteer(
    async (request) => {
      if (started.push(request.input[0] as number) > 3) await mayProceed
      return honestTask(request)
    },
    { init: { slots: 1 } },
  )
  const leasesOf = (id: string): number =>
    worker.status().leases.filter(({ campaign }) => campaign === id).length
  const id = await requester.submit(tagged(0, TASKS))
  await cluster.eventually(() => requester.list()[0]?.accepted).toBe(3)
  await cluster.eventually(() => leasesOf(id)).toBeGreaterThan(3)
  return { requester, mesh, id, started, proceed, leasesOf }
}

it('CMP-14 takes back the buffered tasks of a held campaign, and computes each task once', async () => {
  const { requester, id, started, proceed, leasesOf } = await startBufferedCampaign()
  const running = () => requester.report(id).tasks.filter(({ state }) => state === 'running')
  await cluster.eventually(running).toHaveLength(1)
  await requester.schedule(id, { held: true })
  await cluster.eventually(() => leasesOf(id)).toBe(1)
  await cluster.eventually(running).toHaveLength(1)
  proceed()
  await expectFinished(requester, await requester.submit(tagged(1, 3, -1)))
  expect(started).toEqual([0, 0, 0, 0, 1, 1, 1])
  await requester.schedule(id, { held: false })
  expect(await requester.wait(id)).not.toHaveProperty('lost')
  expect(started).toHaveLength(TASKS + 3)
})

it.each([1, -1])('CMP-14 orders buffered tasks by a priority that was changed to %i', async (priority) => {
  const { requester, mesh, id, started, proceed, leasesOf } = await startBufferedCampaign()
  const other = await requester.submit(tagged(1, 2, -priority))
  await cluster.eventually(() => leasesOf(other)).toBe(2)
  await requester.schedule(other, { priority })
  const { mock } = vi.spyOn(mesh, 'request')
  const heartbeats = () =>
    mock.calls.filter(([, protocol]) => protocol === COMPUTE_PROTOCOL_IDS.bufferedHeartbeat)
  await cluster.eventually(() => heartbeats().length).toBeGreaterThan(1)
  proceed()
  await Promise.all([expectFinished(requester, id), expectFinished(requester, other)])
  expect(started.slice(4, 6)).toEqual(priority > 0 ? [1, 1] : [0, 0])
})

it('CMP-13 does not count a paused volunteer with buffered tasks as working', () => {
  const driver = new CoordinatorDriver({ f: 0, count: 2 })
  driver.join('a')
  const { node } = driver.assign()[0]!
  const waiting = [...driver.state.leases.keys()]
  driver.feed({ type: 'queue-changed', node, started: [], waiting, isPaused: true })
  const campaign = { signed: {}, state: driver.state, turnedAway: new Map() } as Campaign
  expect([...listActivities([campaign], 0)]).toEqual([[node, 'paused']])
  expect([...changedLoads(campaign, [`node/${node}`])]).toMatchObject([{ tasks: 0 }])
})

it('GOV-8 keeps the machine awake only while a campaign runs and is not held', async () => {
  const set = vi.fn()
  const requester = await cluster.requester(':memory:', { sleepInhibitor: { set } })
  const id = await requester.submit(tagged(0, 1))
  expect(set).toHaveBeenLastCalledWith(true, expect.any(Number))
  for (const held of [true, false]) {
    await requester.schedule(id, { held })
    expect(set).toHaveBeenLastCalledWith(!held, expect.any(Number))
  }
  await requester.cancel(id, 'enough')
  expect(set).toHaveBeenLastCalledWith(false, expect.any(Number))
  await expect(requester.schedule(id, { held: true })).rejects.toMatchObject({ code: 'compute/over' })
  await requester.submit(tagged(1, 1))
  await requester.stop()
  expect(set).toHaveBeenLastCalledWith(false, expect.any(Number))
})

it('CMP-13 reports lost progress and failed checkpoints, but no failed task', async () => {
  const requester = await cluster.requester()
  const { mesh, worker } = await cluster.volunteer(neverEndingTask)
  const campaign = await requester.submit(tagged(0, 1))
  await cluster.eventually(() => worker.status().leases).toHaveLength(1)
  for (const kind of ['progress-lost', 'checkpoint-failed']) {
    const report = { v: 1, campaign, task: 0, kind, code: 'consent/storage', cpuTime: 1e9 }
    await mesh.request(requester.mesh.self, COMPUTE_PROTOCOL_IDS.lostWork, encode(report))
  }
  const lost = { replicas: 1, cpuTimeMs: 60_000, checkpoints: 1, checkpointCode: 'consent/storage' }
  await cluster.eventually(() => requester.list()[0]?.lost).toEqual(lost)
  expect(requester.list()[0]).not.toHaveProperty('failure')
})

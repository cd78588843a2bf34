import { COMPUTE_PROTOCOL_IDS } from '@askee/compute-protocol/names'
import { decode, encode, type Mesh, type NodeId } from '@askee/core'
import { createMemoryBlockStore, overrideMethods } from '@askee/core/testing'
import { MIB, MINUTE, SECOND } from '@askee/core/units'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { z } from 'zod'
import { storeImage } from '../../src/transfers/shared-image.ts'
import {
  type Cluster,
  createCampaignSpec,
  expectFinished,
  TEST_PERMISSIONS,
  type Volunteer,
} from './support/cluster.ts'
import { createFunctionExecutor, honestTask, type TaskFunction } from './support/function-executor.ts'
import { LineCluster } from './support/line-cluster.ts'

const CHUNKS = 4
const IMAGE = Buffer.alloc(CHUNKS * MIB)
for (let i = 0; i < CHUNKS; i++) IMAGE[i * MIB] = i
/** With fewer slots the job would count as large, and a lone volunteer could start a task. */
const TWO_SLOTS = { init: { slots: 2 } }

let cluster: LineCluster
beforeEach(() => {
  cluster = new LineCluster()
})
afterEach(() => cluster.stop())

type Options = NonNullable<Parameters<Cluster['volunteer']>[1]>

async function* wholeImage(): AsyncGenerator<Uint8Array> {
  yield IMAGE
}

/** Starts a job whose first two volunteers have all the tasks that they can hold, and finish none until `release`. */
async function startJob(tasks = 12) {
  const notified: NodeId[] = []
  const init = { checkExecutor: createFunctionExecutor(honestTask), sweepPeriod: SECOND }
  const requester = await cluster.requester(':memory:', init, (mesh) =>
    overrideMethods(mesh, {
      request(to, protocol, ...rest) {
        if (protocol === COMPUTE_PROTOCOL_IDS.prefetch) notified.push(to)
        return mesh.request(to, protocol, ...rest)
      },
    }),
  )
  const { promise: released, resolve: release } = Promise.withResolvers<void>()
  const task: TaskFunction = (request) => released.then(() => honestTask(request))
  const pair = [await cluster.volunteer(task, TWO_SLOTS), await cluster.volunteer(task, TWO_SLOTS)]
  const shared = await storeImage(cluster.blocks, { length: IMAGE.length, pieces: wholeImage() }, 1e12)
  const resources = { ...createCampaignSpec(0).resources, wallTime: 30 * MINUTE }
  const id = await requester.submit(
    createCampaignSpec(tasks, { shared, resources, deadline: 60 * MINUTE, assurance: 'adaptive' }),
  )
  await cluster
    .eventually(() => pair.map(({ worker }) => worker.status().leases.length > 0))
    .toEqual([true, true])
  notified.length = 0
  return { requester, id, pair, notified, release }
}

function join(options: Options = {}): Promise<Volunteer> {
  return cluster.volunteer(honestTask, { ...TWO_SLOTS, asksForCampaigns: true, ...options })
}

function downloadedChunks({ worker }: Volunteer): number {
  return Math.floor(worker.transferredBytes() / MIB)
}

async function joinAndDownload(options?: Options): Promise<Volunteer> {
  const third = await join(options)
  await cluster.eventually(() => downloadedChunks(third), 5 * MINUTE).toBe(1)
  expect(third.worker.status().leases).toEqual([])
  return third
}

describe('a volunteer that waits for a partner', () => {
  it('CMP-11 downloads the shared data without a task, and not again for its tasks', async () => {
    const { requester, id, release } = await startJob()
    const third = await join()
    await cluster
      .eventually(async () => (await third.worker.storageUse(third.consent))?.used, 10 * MINUTE)
      .toBeGreaterThan(IMAGE.length)
    await cluster.time.sleep(30 * SECOND)
    expect(third.worker.status().leases).toEqual([])
    const before = downloadedChunks(third)
    release()
    await expectFinished(requester, id)
    expect(requester.report(id).credit.has(third.id)).toBe(true)
    expect(downloadedChunks(third)).toBe(before)
  })

  it('CMP-11 leaves most of a slow uplink to the volunteers with tasks, even if they cannot pass data on', async () => {
    const { pair } = await startJob()
    const third = await join()
    for (const { id } of [...pair, third]) cluster.uplink(id).mbps = 0.001
    const isRunning = ({ worker }: Volunteer) =>
      worker.status().leases.some(({ state }) => state === 'running')
    await cluster.eventually(() => pair.every(isRunning), 10 * MINUTE).toBe(true)
    // The pair needs two copies. An equal share for the third would make it three.
    expect(cluster.uplink().sent / IMAGE.length).toBeLessThan(2.6)
  })

  it('CMP-11 downloads nothing if the others hold all tasks', async () => {
    const { notified } = await startJob(2)
    const others = await Promise.all([join(), join(), join()])
    await cluster.time.sleep(30 * SECOND)
    expect([notified, others.map(downloadedChunks)]).toEqual([[], [0, 0, 0]])
  })

  it('CMP-11 downloads nothing among a crowd that waits for the only volunteer with another engine', async () => {
    const requester = await cluster.requester()
    const stuck = await cluster.volunteer(() => new Promise(() => {}), { engine: 'wasmtime' })
    const crowd: Volunteer[] = []
    for (let i = 0; i < 10; i++) crowd.push(await join({ engine: 'v8' }))
    const shared = await storeImage(cluster.blocks, { length: IMAGE.length, pieces: wholeImage() }, 1e12)
    const resources = { ...createCampaignSpec(0).resources, wallTime: 30 * MINUTE }
    await requester.submit(createCampaignSpec(6, { shared, resources, engines: 'diverse' }))
    await cluster.time.sleep(20 * SECOND)
    const idle = crowd.filter(({ worker }) => worker.status().leases.length === 0)
    expect(stuck.worker.status().leases).not.toEqual([])
    expect(idle.length).toBeGreaterThan(3)
    expect(idle.flatMap(({ worker }) => worker.transfers())).toEqual([])
  })

  it.each<[string, (job: Awaited<ReturnType<typeof startJob>>, third: Volunteer) => unknown]>([
    ['is paused', (_, { worker }) => worker.admit('nothing')],
    ['may only finish its tasks', (_, { worker }) => worker.admit('begun')],
    ['is in use', (_, { worker }) => worker.admit('frozen')],
    ['reaches its traffic cap', (_, { worker }) => worker.limitTransfers(0)],
    ['revokes its consent', (_, { registry, consent }) => registry.revoke(consent, 'test')],
    ['stops', (_, { worker }) => worker.stop()],
    ['is removed', ({ requester }, { id }) => requester.admission.change(id, { decision: 'removed' })],
  ])('CMP-11 CON-1 stops downloading when it %s', async (_, interrupt) => {
    const job = await startJob()
    const third = await joinAndDownload()
    await interrupt(job, third)
    await cluster.time.sleep(10 * SECOND)
    const before = downloadedChunks(third)
    await cluster.time.sleep(MINUTE)
    expect(downloadedChunks(third)).toBe(before)
    expect(before).toBeLessThan(CHUNKS)
  })

  it('CMP-11 continues after a pause', async () => {
    await startJob()
    const third = await joinAndDownload()
    third.worker.admit('nothing')
    await cluster.time.sleep(10 * SECOND)
    third.worker.admit('all')
    await cluster
      .eventually(async () => (await third.worker.storageUse(third.consent))?.used, 10 * MINUTE)
      .toBeGreaterThan(IMAGE.length)
  })

  it('CMP-11 stops downloading when the notices end, as for a job that is held', async () => {
    const { requester, id } = await startJob()
    const resources = { ...TEST_PERMISSIONS.resources, bandwidthMbpsMax: 0.2 }
    const third = await joinAndDownload({ permissions: { ...TEST_PERMISSIONS, resources } })
    await requester.schedule(id, { held: true })
    await cluster.time.sleep(4 * MINUTE)
    expect(downloadedChunks(third)).toBeLessThan(CHUNKS)
  })

  it('CMP-11 CON-1 downloads nothing that its consent’s disk limit could not hold', async () => {
    const { notified } = await startJob()
    const resources = { ...TEST_PERMISSIONS.resources, storageGbMax: 0.003 }
    const blocks = createMemoryBlockStore()
    const third = await join({ permissions: { ...TEST_PERMISSIONS, resources }, blocks })
    await cluster.time.sleep(30 * SECOND)
    expect([notified[0], third.holdings.of([third.consent])]).toEqual([third.id, []])
  })

  it('CMP-10 is not asked if it lacks the feature, as a tab does', async () => {
    const { requester, id, notified } = await startJob()
    const offerSchema = z.looseObject({ features: z.array(z.string()) })
    const wrapMesh = (mesh: Mesh): Mesh =>
      overrideMethods(mesh, {
        request(to, protocol, body, options) {
          if (protocol !== COMPUTE_PROTOCOL_IDS.offer) return mesh.request(to, protocol, body, options)
          const offer = decode(body, offerSchema, MIB)
          const features = offer.features.filter((name) => name !== 'prefetch')
          return mesh.request(to, protocol, encode({ ...offer, features }), options)
        },
      })
    await join({ wrapMesh })
    await cluster.time.sleep(30 * SECOND)
    expect([requester.report(id).volunteers.ready, notified]).toEqual([3, []])
  })
})

import { AskeeError, concat, digestOf, type Fuel } from '@askee/core'
import { createMemoryBlockStore } from '@askee/core/testing'
import { HOUR, KIB, MIB, MINUTE, SECOND } from '@askee/core/units'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { observationForLostLease } from '../../src/coordinator/state/blame.ts'
import { createCampaignSpec, expectFinished } from './support/cluster.ts'
import { EMPTY_MODULE, honestTask, type TaskFunction } from './support/function-executor.ts'
import { LineCluster } from './support/line-cluster.ts'

const SIZE = 2 * MIB
let cluster: LineCluster
let computations: number
/** The losses that count against a volunteer's reputation. */
let marks: string[]
beforeEach(() => {
  cluster = new LineCluster()
  computations = 0
  marks = []
})
afterEach(() => cluster.stop())

/** Its output is as large as its input. */
const task: TaskFunction = (request) => {
  computations++
  return honestTask(request)
}

const createJob = (...sizes: number[]) =>
  createCampaignSpec(0, {
    inputs: sizes.map((size) => new Uint8Array(size)),
    resources: { fuel: 1_000_000_000n as Fuel, memoryBytes: 65_536, outputBytes: 2 * SIZE, wallTime: 5000 },
    f: 0,
    deadline: HOUR,
  })

async function startRequester(results = createMemoryBlockStore()) {
  const requester = await cluster.requester('journal', { results })
  requester.onEvent((event) => {
    if (event.type === 'lease-lost' && observationForLostLease(event.reason)) marks.push(event.reason)
  })
  return requester
}

/** Starts a task, and returns when half of its input or result has been sent. */
async function untilHalf(kind: 'input' | 'result') {
  const [results, blocks] = [createMemoryBlockStore(), createMemoryBlockStore()]
  const requester = await startRequester(results)
  const volunteer = await cluster.volunteer(task, { blocks, asksForCampaigns: true })
  const id = await requester.submit(createJob(SIZE))
  const uplink = cluster.uplink(kind === 'result' ? volunteer.id : undefined)
  await cluster.eventually(() => uplink.sent > SIZE / 2, MINUTE).toBe(true)
  return { requester, volunteer, id, uplink, results, blocks }
}

function expectOnce({ sent }: { sent: number }): void {
  expect(sent).toBeLessThan(1.1 * SIZE)
  expect([computations, marks]).toEqual([1, []])
}

describe.for(['input', 'result'] as const)('the transfer of a large %s', (kind) => {
  it('NET-8 may take far longer than its lease, and is visible on both sides', async () => {
    const { requester, volunteer, id, uplink } = await untilHalf(kind)
    const status = {
      kind,
      campaign: id,
      totalBytes: SIZE,
      limit: 'line',
      bytesPerSecond: expect.closeTo(125_000, -4.5),
    }
    const [sender, receiver] =
      kind === 'input' ? [requester, volunteer.worker] : [volunteer.worker, requester]
    expect(sender.transfers()).toMatchObject([{ ...status, direction: 'upload' }])
    expect(receiver.transfers()).toMatchObject([{ ...status, direction: 'download' }])
    uplink.mbps = 0.02
    await expectFinished(requester, id)
    expectOnce(uplink)
    expect([sender.transfers(), receiver.transfers()]).toEqual([[], []])

    const { events } = requester.history.story(requester.list()[0]!, 0)
    const transfers = events.flatMap((one) => (one.type === 'transfer' && one.kind === kind ? [one] : []))
    expect(transfers.reduce((sum, { bytes }) => sum + bytes, 0)).toBeCloseTo(SIZE, -5)
    expect(transfers.reduce((sum, { durationMs = 0 }) => sum + durationMs, 0)).toBeGreaterThan(5 * MINUTE)
    expect(events.find(({ type }) => type === 'computing')?.durationMs).toBeLessThan(MINUTE)
  })

  it('NET-8 continues after an outage', async () => {
    const { requester, volunteer, id, uplink } = await untilHalf(kind)
    cluster.network.partition([volunteer.id])
    await cluster.time.sleep(5 * MINUTE)
    cluster.network.heal()
    await expectFinished(requester, id)
    expectOnce(uplink)
  })

  it('NET-8 continues after a restart of the requester', async () => {
    const { requester, id, uplink, results } = await untilHalf(kind)
    await Promise.all([requester.stop(), requester.mesh.stop()])
    await cluster.time.sleep(MINUTE)
    await expectFinished(await startRequester(results), id)
    expectOnce(uplink)
  })

  it.for(['frozen', 'nothing'] as const)('GOV-9 waits while the allowed work is %s', async (level) => {
    const { requester, volunteer, id, uplink } = await untilHalf(kind)
    const before = uplink.sent
    volunteer.worker.admit(level)
    expect(volunteer.worker.transfers()).toMatchObject([{ limit: 'paused' }])
    await cluster.time.sleep(10 * SECOND)
    expect(requester.transfers()).toMatchObject([{ limit: 'paused' }])
    await cluster.time.sleep(20 * MINUTE)
    expect(uplink.sent - before).toBeLessThan(16 * KIB)
    volunteer.worker.admit('all')
    await expectFinished(requester, id)
    expectOnce(uplink)
  })

  it('GOV-9 stops within a few pieces of a limit on the traffic', async () => {
    const { requester, volunteer, id, uplink } = await untilHalf(kind)
    const before = uplink.sent
    volunteer.worker.limitTransfers(100 * KIB)
    await cluster.time.sleep(20 * SECOND)
    expect(uplink.sent - before).toBeLessThan(108 * KIB)
    expect(volunteer.worker.transfers()).toMatchObject([{ limit: 'paused' }])
    volunteer.worker.limitTransfers(Number.POSITIVE_INFINITY)
    await expectFinished(requester, id)
    expectOnce(uplink)
  })

  it('NET-8 gets a backup if it only trickles', async () => {
    const { requester, volunteer, id, results } = await untilHalf(kind)
    const { worker } = volunteer
    worker.limitTransfers(0)
    cluster.time.every(10 * SECOND, () => worker.limitTransfers(4 * KIB))
    await cluster.volunteer(task)
    const began = cluster.time.now()
    await expectFinished(requester, id)
    expect(cluster.time.now() - began).toBeLessThan(6 * MINUTE)
    expect(marks).toEqual([])
    await cluster.eventually(() => results.size(), MINUTE).toBe(SIZE)
  })
})

it('CON-2 CON-5 a partial file counts against its consent, and is erased with it', async () => {
  const { volunteer, blocks } = await untilHalf('input')
  const { worker, consent, holdings } = volunteer
  worker.admit('nothing')
  await cluster.time.sleep(SECOND)
  expect((await worker.storageUse(consent))?.used).toBe(SIZE + EMPTY_MODULE.byteLength)
  await holdings.erase([consent], blocks, async () => {})
  expect(blocks.size()).toBe(0)
})

it.for(['revocation', 'block'])('CMP-22 a %s ends the transfer that the requester shows', async (cause) => {
  const { requester, volunteer } = await untilHalf('input')
  if (cause === 'block') requester.admission.change(volunteer.id, { decision: 'blocked' })
  else volunteer.registry.revoke(volunteer.consent, 'a test')
  await cluster.time.sleep(10 * SECOND)
  expect(requester.transfers()).toEqual([])
})

it('GOV-10 the partial file of a cancelled job is deleted, although another job runs', async () => {
  const { requester, id, blocks } = await untilHalf('input')
  const { resources, ...other } = createJob(1)
  await requester.submit({ ...other, resources, f: 3 })
  await requester.cancel(id, 'not needed')
  await cluster.eventually(() => blocks.size() < SIZE / 2, MINUTE).toBe(true)
})

it('GOV-10 a partial file outlasts its lease while the job runs, and goes if the job ended during a restart', async () => {
  const { requester, volunteer, id, blocks } = await untilHalf('input')
  volunteer.worker.admit('nothing')
  await cluster.time.sleep(20 * MINUTE)
  expect(volunteer.worker.status().leases).toEqual([])
  expect(blocks.size()).toBeGreaterThan(SIZE / 2)
  await volunteer.worker.stop()
  await requester.cancel(id, 'not needed')
  await volunteer.worker.start()
  await cluster.eventually(() => blocks.size() < SIZE / 2, MINUTE).toBe(true)
})

it('GOV-9 a small result passes a large one that waits', async () => {
  const requester = await startRequester()
  const { worker } = await cluster.volunteer(
    async (request) => {
      if (request.input.byteLength === SIZE) worker.limitTransfers(0)
      else await cluster.time.sleep(40 * SECOND)
      return honestTask(request)
    },
    { init: { slots: 2 } },
  )
  const job = createJob(SIZE, 10 * KIB)
  await requester.submit({ ...job, resources: { ...job.resources, wallTime: MINUTE } })
  await cluster.eventually(() => requester.list()[0]?.accepted, 2 * MINUTE).toBe(1)
  expect(requester.transfers()).toMatchObject([{ kind: 'result', limit: 'paused' }])
})

it('NET-8 volunteers pass a program on, so that a thin uplink sends few copies', async () => {
  const requester = await startRequester()
  for (const { id } of await cluster.volunteers(8, task)) cluster.uplink(id).mbps = 10
  // A custom section of 2 MiB.
  const module = concat(EMPTY_MODULE, Uint8Array.of(0, 0x80, 0x80, 0x80, 1), new Uint8Array(SIZE))
  const job = createJob(...Array.from({ length: 16 }, (_, i) => i + 1))
  await expectFinished(
    requester,
    await requester.submit({ ...job, f: 3, module, resources: { ...job.resources, wallTime: MINUTE } }),
  )
  expect(cluster.uplink().sent).toBeLessThan(3.5 * SIZE)
  expect(marks).toEqual([])
})

it('CMP-9 a stalled download gives its requester no claim to the block', async () => {
  const { volunteer } = await untilHalf('input')
  expect(volunteer.holdings.holdersOf(digestOf(new Uint8Array(SIZE)))).toEqual([])
})

it('NET-8 partial results do not fill the storage limit after a restart', async () => {
  const { requester, results } = await untilHalf('result')
  const before = requester.storedBytes()
  await Promise.all([requester.stop(), requester.mesh.stop()])
  expect((await startRequester(results)).storedBytes()).toBeLessThanOrEqual(before)
})

it('NET-8 an upload that keeps breaking off gets a backup', async () => {
  const { requester, volunteer, id } = await untilHalf('result')
  let pieces = 0
  volunteer.worker.paceServing = async () => {
    if (pieces++ % 2 === 1) throw new AskeeError('mesh/not-found', 'gone')
  }
  await cluster.volunteer(task)
  await expectFinished(requester, id)
  expect(computations).toBe(2)
})

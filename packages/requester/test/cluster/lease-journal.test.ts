import { COMPUTE_PROTOCOL_IDS } from '@askee/compute-protocol/names'
import { AskeeError, digestOf, type Mesh, silentLogger } from '@askee/core'
import { createMemoryBlockStore, overrideMethods } from '@askee/core/testing'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { LeaseJournal } from '../../../worker/src/leases/lease-journal.ts'
import { Cluster, createCampaignSpec, expectFinished } from './support/cluster.ts'
import { honestTask, type TaskFunction } from './support/function-executor.ts'

let cluster: Cluster
beforeEach(() => {
  cluster = new Cluster()
})
afterEach(() => cluster.stop())

/** Gives a volunteer two tasks with inputs and outputs of `size` bytes, then stops the requester. Tasks wait for `finish`. */
async function startNight(size: number) {
  const gate = Promise.withResolvers<void>()
  const runs = { count: 0 }
  const task: TaskFunction = async (request) => {
    runs.count++
    await gate.promise
    return honestTask(request)
  }
  const blocks = createMemoryBlockStore()
  const journal = 'ledger.db'
  const requester = await cluster.requester('journal.db')
  const volunteer = await cluster.volunteer(task, { blocks, init: { journal, queueTimeout: 200 } })
  const { worker } = volunteer
  const inputs = [1, 5].map((byte) => new Uint8Array(size).fill(byte))
  const outputs = inputs.map((input) => input.map((byte) => byte + 1))
  const resources = { ...createCampaignSpec(0).resources, outputBytes: size + 1, wallTime: 60_000 }
  const id = await requester.submit(createCampaignSpec(0, { f: 0, inputs, resources }))
  await cluster.eventually(() => [runs.count, worker.status().leases.length]).toEqual([1, 2])
  for (const input of size > 0 ? inputs : [])
    await cluster.eventually(() => blocks.has(digestOf(input))).toBe(true)
  await requester.mesh.stop()
  await requester.stop()
  return {
    ...volunteer,
    blocks,
    runs,
    outputs,
    requester,
    async finish() {
      gate.resolve()
      await cluster
        .eventually(() => worker.status().leases.map(({ state }) => state))
        .toEqual(['committed', 'committed'])
    },
    async collect() {
      await requester.mesh.start()
      await requester.start()
      const { tasks } = await requester.wait(id)
      expect(tasks.map(({ result }) => result && digestOf(result.output))).toEqual(
        outputs.map((output) => digestOf(output)),
      )
    },
    async expectNothingStored() {
      await cluster.eventually(() => worker.status().leases).toEqual([])
      await worker.stop()
      const ledger = cluster.openLedger(journal)
      expect(ledger.savedLeases()).toEqual([])
      ledger.close()
    },
  }
}

it('CMP-9 stores no inline input under a digest that is not its own', async () => {
  const keep = vi.fn(async () => () => {})
  const data = { input: digestOf(Uint8Array.of(1)), bytes: Uint8Array.of(2), result: null, signed: {} }
  const context = {
    gated: { keep },
    leaseData: { get: () => data },
    ledger: () => null,
    logger: silentLogger,
  }
  await new LeaseJournal(context as never).save([{ id: 'lease', consent: 'c' } as never])
  expect(keep).not.toHaveBeenCalled()
})

it.for([
  { size: 0, first: 'volunteer' },
  { size: 10, first: 'requester' },
  { size: 70_000, first: 'volunteer' },
])(
  'CMP-13 results of $size bytes survive a restart of both sides, if the $first returns first',
  async ({ size, first }) => {
    const { worker, runs, finish, collect, expectNothingStored } = await startNight(size)
    await finish()
    await worker.stop()
    if (first === 'volunteer') await worker.start()
    else cluster.time.after(2000, () => void worker.start())
    await collect()
    await expectNothingStored()
    expect(runs.count).toBe(2)
    expect([...worker.status().credit.values()]).toEqual([2n * BigInt(size + 1)])
  },
)

it.for([10, 70_000])(
  'CMP-13 tasks with %i bytes of input run after a restart and a pause, with no peer reachable',
  async (size) => {
    const { worker, finish, collect } = await startNight(size)
    await worker.stop()
    worker.admit('nothing')
    await worker.start()
    expect(worker.status().leases.map(({ state }) => state)).toEqual(['queued', 'queued'])
    worker.admit('all')
    await finish()
    await collect()
    expect(worker.status()).toMatchObject({ completed: 2, failed: 0 })
  },
)

it('CMP-13 only the result whose block is missing is computed again', async () => {
  const { worker, blocks, outputs, runs, finish, collect } = await startNight(10)
  await finish()
  await worker.stop()
  await blocks.remove(digestOf(outputs[0] as Uint8Array))
  await worker.start()
  await collect()
  expect(runs.count).toBe(3)
})

it.for(['throws', 'finds nothing'])('CMP-13 results survive a start at which a read %s', async (fault) => {
  const { worker, blocks, runs, finish, collect, expectNothingStored } = await startNight(10)
  await finish()
  await worker.stop()
  const get = vi.spyOn(blocks, 'get').mockResolvedValue(undefined)
  if (fault === 'throws') get.mockRejectedValue(new Error('EIO'))
  await worker.start()
  await worker.stop()
  get.mockRestore()
  await worker.start()
  await collect()
  await expectNothingStored()
  expect(runs.count).toBe(2)
})

it.for([
  { size: 10, starts: 'nobody' },
  { size: 10, starts: 'the requester' },
  { size: 0, starts: 'the volunteer' },
  { size: 70_000, starts: 'the volunteer' },
])(
  'CMP-13 results of $size bytes survive a suspension during which $starts starts',
  async ({ size, starts }) => {
    const { worker, requester, registry, consent, runs, finish, collect, expectNothingStored } =
      await startNight(size)
    await finish()
    registry.suspend(consent, 'a test')
    if (starts === 'the volunteer') {
      await worker.stop()
      await worker.start()
    } else if (starts === 'the requester') {
      const lost = new Promise<void>((resolve) =>
        requester.onEvent(({ type }) => type === 'lease-lost' && resolve()),
      )
      await requester.mesh.start()
      await requester.start()
      await lost
    }
    expect(worker.status().leases).toEqual([])
    registry.resume(consent)
    await collect()
    await expectNothingStored()
    expect(runs.count).toBe(2)
  },
)

it('CON-5 stored results are erased with their consent', async () => {
  const { registry, holdings, consent, blocks, finish, expectNothingStored } = await startNight(10)
  await finish()
  registry.revoke(consent, 'a test')
  await holdings.erase([consent], blocks, async () => {})
  expect(blocks.size()).toBe(0)
  await expectNothingStored()
})

it('CMP-13 a result is kept when its commitment meets a stale session', async () => {
  let commits = 0
  const wrapMesh = (mesh: Mesh): Mesh =>
    overrideMethods(mesh, {
      request: (to, protocol, ...rest) =>
        protocol === COMPUTE_PROTOCOL_IDS.commit && commits++ === 0
          ? Promise.reject(new AskeeError('mesh/refused', 'stale', { code: 'session/stale' }))
          : mesh.request(to, protocol, ...rest),
    })
  const requester = await cluster.requester()
  const { worker } = await cluster.volunteer(honestTask, { wrapMesh })
  await expectFinished(requester, await requester.submit(createCampaignSpec(1, { f: 0 })))
  expect(worker.status().completed).toBe(1)
})

it('STO-1 a worker accepts no lease and reveals no result while a rollback is not ruled out', async () => {
  let isAwaiting = true
  let checks = 0
  const isAwaitingWitness = (): boolean => ++checks > 0 && isAwaiting
  const task: TaskFunction = (request) => {
    isAwaiting = true
    checks = 0
    return honestTask(request)
  }
  const requester = await cluster.requester()
  const { worker } = await cluster.volunteer(task, { isAwaitingWitness })
  const id = await requester.submit(createCampaignSpec(1, { f: 0 }))
  await cluster.eventually(() => worker.status().refused).toBeGreaterThan(0)
  isAwaiting = false
  await cluster.eventually(() => worker.status().completed > 0 && checks > 0).toBe(true)
  expect(worker.status().leases).toMatchObject([{ state: 'committed' }])
  isAwaiting = false
  expect((await requester.wait(id)).tasks).toMatchObject([{ state: 'accepted' }])
})

it('CMP-14 a worker offers again if it refused a lease before its offer was answered', async () => {
  const refused = Promise.withResolvers<void>()
  let offers = 0
  const wrapMesh = (mesh: Mesh): Mesh =>
    overrideMethods(mesh, {
      async request(to, protocol, ...rest) {
        const response = await mesh.request(to, protocol, ...rest)
        if (protocol === COMPUTE_PROTOCOL_IDS.offer && offers++ === 0) await refused.promise
        return response
      },
    })
  const requester = await cluster.requester()
  requester.onEvent(({ type }) => type === 'lease-lost' && refused.resolve())
  await cluster.volunteer(honestTask, { wrapMesh, isAwaitingWitness: () => true })
  await requester.submit(createCampaignSpec(1, { f: 0 }))
  await cluster.eventually(() => offers).toBeGreaterThan(1)
})

import { verifyReceipts } from '@askee/compute-protocol/documents'
import { lostWorkReportSchema, revealResponseSchema } from '@askee/compute-protocol/messages'
import { COMPUTE_PROTOCOL_IDS } from '@askee/compute-protocol/names'
import {
  AskeeError,
  type BlockStore,
  type CampaignId,
  type Digest,
  decode,
  digestOf,
  type Mesh,
} from '@askee/core'
import { createMemoryBlockStore, overrideMethods } from '@askee/core/testing'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import type { CampaignSpec, Requester } from '../../src/api.ts'
import { Cluster, createCampaignSpec, TEST_PERMISSIONS } from './support/cluster.ts'
import { STEP_CPU_TIME_MS, STEP_FUEL, SteppingExecutor } from './support/stepping-executor.ts'

const STEPS = 40
const MIB = 1024 * 1024
const HIGH_BANDWIDTH = {
  ...TEST_PERMISSIONS,
  resources: { ...TEST_PERMISSIONS.resources, bandwidthMbpsMax: 100_000 },
}

let cluster: Cluster
beforeEach(() => {
  cluster = new Cluster()
})
afterEach(() => cluster.stop())

function campaign(f: number): CampaignSpec {
  const spec = createCampaignSpec(1, { f })
  return { ...spec, resources: { ...spec.resources, wallTime: 100 * STEP_CPU_TIME_MS } }
}

/** Starts a volunteer whose task saves a checkpoint every ten steps and pauses at step `allowed`. */
async function volunteer(
  allowed: number,
  {
    forges = false,
    blocks = createMemoryBlockStore(),
    journal = ':memory:',
    storageGbMax = 1,
    queueTimeout = 30_000,
  } = {},
) {
  const executor = new SteppingExecutor(STEPS, { allowed, forges })
  const init = { journal, queueTimeout, checkpointFuel: 10n * STEP_FUEL }
  const permissions = { ...HIGH_BANDWIDTH, resources: { ...HIGH_BANDWIDTH.resources, storageGbMax } }
  const lostWork: unknown[] = []
  const wrapMesh = (mesh: Mesh): Mesh =>
    overrideMethods(mesh, {
      request: (to, protocol, body, options) => {
        if (protocol === COMPUTE_PROTOCOL_IDS.lostWork) lostWork.push(decode(body, lostWorkReportSchema, MIB))
        return mesh.request(to, protocol, body, options)
      },
    })
  const node = await cluster.volunteer(undefined, { executor, blocks, init, permissions, wrapMesh })
  const leave = async (): Promise<void> => {
    await node.mesh.stop()
    await node.worker.stop()
  }
  return { ...node, executor, blocks, lostWork, leave }
}

/** Returns the step number of the agreed checkpoint that the requester has downloaded. */
function agreedStep(requester: Requester, id: CampaignId): number {
  return Number(BigInt(requester.task(id, 0).progress?.checkpoint?.fuel ?? 0) / STEP_FUEL)
}

async function expectRightResult(requester: Requester, id: CampaignId): Promise<void> {
  const { tasks } = await requester.wait(id)
  expect(tasks[0]?.result?.output).toEqual(SteppingExecutor.outputOf(STEPS))
}

/** Creates a block store and a `damage` function that makes its first large block unreadable. */
function damageable(): { blocks: BlockStore; damage: () => void } {
  const store = createMemoryBlockStore()
  const large = new Set<Digest>()
  const damaged = new Set<Digest>()
  const blocks = overrideMethods(store, {
    put: (bytes) => {
      if (bytes.byteLength > MIB) large.add(digestOf(bytes))
      damaged.delete(digestOf(bytes))
      return store.put(bytes)
    },
    get: async (digest) => (damaged.has(digest) ? undefined : store.get(digest)),
    readRange: async (digest, ...range) =>
      damaged.has(digest) ? undefined : store.readRange(digest, ...range),
  })
  return { blocks, damage: () => void damaged.add([...large][0] as Digest) }
}

describe('local checkpoints', () => {
  it('WSM-5 let a task continue under the same lease after the worker restarts', async () => {
    const requester = await cluster.requester()
    const { worker, executor } = await volunteer(17, { journal: 'ledger.db' })
    const id = await requester.submit(campaign(0))
    await cluster.eventually(() => executor.step).toBe(17)
    await worker.stop()
    executor.advanceTo(STEPS)
    await worker.start()
    await expectRightResult(requester, id)
    expect(executor.starts).toEqual([0, 10, 17, 20, 30])
    expect(requester.task(id, 0)).toMatchObject({ replicas: 1, cpuTimeMs: STEPS * STEP_CPU_TIME_MS })
    expect(executor.requests[2]?.limits.wallTime).toBe(83 * STEP_CPU_TIME_MS)
  })

  it('WSM-5 let a paused task continue under a new lease, even across a restart', async () => {
    const requester = await cluster.requester()
    const { worker, executor, blocks, consent } = await volunteer(17, {
      journal: 'ledger.db',
    })
    const id = await requester.submit(campaign(0))
    await cluster.eventually(() => executor.step).toBe(17)
    worker.admit('nothing')
    await cluster.eventually(() => requester.list()[0]?.volunteers).toMatchObject({ ready: 0, paused: 1 })
    await worker.untilStopped([consent])
    worker.admit('all')
    await cluster.eventually(() => executor.starts).toEqual([0, 10, 17])
    await worker.stop()
    executor.advanceTo(STEPS)
    await worker.start()
    await expectRightResult(requester, id)
    expect(requester.task(id, 0).replicas).toBe(2)
    await cluster.eventually(() => blocks.size()).toBeLessThan(1024)
  })

  it('WSM-5 are not used when a chunk is damaged', async () => {
    const requester = await cluster.requester(':memory:', { checkpointBytes: 0 })
    const { blocks, damage } = damageable()
    const { worker, executor } = await volunteer(17, { blocks, journal: 'ledger.db' })
    const id = await requester.submit(campaign(0))
    await cluster.eventually(() => executor.step).toBe(17)
    await worker.stop()
    damage()
    executor.advanceTo(STEPS)
    await worker.start()
    await expectRightResult(requester, id)
    expect(executor.starts.slice(0, 3)).toEqual([0, 10, 0])
  })

  it('CMP-13 let a retained task continue under the same lease after a pause', async () => {
    const requester = await cluster.requester()
    const { worker, executor, consent } = await volunteer(17, { queueTimeout: 1 })
    const id = await requester.submit(campaign(0))
    await cluster.eventually(() => requester.task(id, 0).progress?.fuel).toBe(`${17n * STEP_FUEL}`)
    worker.admit('nothing')
    await worker.untilStopped([consent])
    executor.advanceTo(STEPS)
    worker.admit('all')
    await expectRightResult(requester, id)
    expect([executor.starts, requester.task(id, 0).replicas]).toEqual([[0, 10, 17, 20, 30], 1])
  })

  it('CMP-13 that cannot be saved are reported to the requester once', async () => {
    const requester = await cluster.requester()
    const { executor, lostWork, worker } = await volunteer(35, { storageGbMax: 0.002 })
    await requester.submit(campaign(0))
    await cluster.eventually(() => executor.step).toBe(35)
    await worker.stop()
    expect(lostWork).toMatchObject([
      { kind: 'checkpoint-failed', code: 'consent/storage', cpuTime: 0 },
      { kind: 'progress-lost', code: 'consent/storage', cpuTime: 35 * STEP_CPU_TIME_MS },
    ])
  })

  it('CON-2 store each unchanged chunk only once, and are erased when the consent is revoked', async () => {
    const requester = await cluster.requester()
    const store = createMemoryBlockStore()
    let written = 0
    const blocks = overrideMethods(store, {
      put: (bytes) => {
        written += bytes.byteLength
        return store.put(bytes)
      },
    })
    const journal = 'ledger.db'
    const { worker, executor, registry, holdings, consent } = await volunteer(35, { blocks, journal })
    await requester.submit(campaign(0))
    await cluster.eventually(() => executor.step).toBe(35)
    expect(written).toBeLessThan(6 * MIB)
    expect((await worker.storageUse(consent))?.used).toBeGreaterThan(3 * MIB)
    registry.revoke(consent, 'a test')
    await worker.untilStopped([consent])
    await holdings.erase([consent], blocks, async () => {})
    expect(blocks.size()).toBe(0)
    await worker.stop()
    const ledger = cluster.openLedger(journal)
    expect(ledger.savedTasks()).toEqual([])
    ledger.close()
  })

  it.for(['consent', 'disk'])(
    'STO-2 are skipped without failing the task when the %s has no space left',
    async (full) => {
      const requester = await cluster.requester()
      const store = createMemoryBlockStore()
      const failing = overrideMethods(store, {
        put: (bytes) =>
          bytes.byteLength > MIB ? Promise.reject(new AskeeError('blocks/full', 'full')) : store.put(bytes),
      })
      const { executor } = await volunteer(
        STEPS,
        full === 'disk' ? { blocks: failing } : { blocks: store, storageGbMax: 0.002 },
      )
      await expectRightResult(requester, await requester.submit(campaign(0)))
      expect(executor.starts).toEqual([0, 10, 20, 30])
      await cluster.eventually(() => store.size()).toBeLessThan(1024)
    },
  )
})

describe('agreed checkpoints', () => {
  it.for([
    { f: 0, stops: [17], agreed: 17 },
    { f: 1, stops: [17, 18, 19], agreed: 10 },
  ])(
    'CMP-13 include the state of a stopping volunteer only if f+1 nodes report it (f = $f)',
    async ({ f, stops, agreed }) => {
      const requester = await cluster.requester()
      const nodes = await Promise.all(stops.map((step) => volunteer(step)))
      const id = await requester.submit(campaign(f))
      await cluster.eventually(() => nodes.map(({ executor }) => executor.step)).toEqual(stops)
      await cluster.eventually(() => agreedStep(requester, id)).toBe(10)
      await nodes[0]?.worker.stop()
      expect(agreedStep(requester, id)).toBe(agreed)
    },
  )

  it('CMP-4 let a task continue after all its volunteers leave and its requester restarts', async () => {
    const journal = 'journal.db'
    const before = await cluster.requester(journal)
    const first = [await volunteer(11), await volunteer(11), await volunteer(1)]
    const id = await before.submit(campaign(1))
    await cluster.eventually(() => agreedStep(before, id)).toBe(10)
    for (const node of first) await node.leave()
    await before.stop()
    await before.start()
    const next = [await volunteer(STEPS), await volunteer(STEPS)]
    await expectRightResult(before, id)
    expect(next.map(({ executor }) => executor.starts[0])).toEqual([10, 10])
    await cluster.eventually(() => cluster.blocks.size()).toBeLessThan(1024)
  })

  it('CMP-3 are never taken from a node that forges them, even if it is the fastest replica', async () => {
    const requester = await cluster.requester()
    const first = [await volunteer(31, { forges: true }), await volunteer(21), await volunteer(1)]
    const id = await requester.submit(campaign(1))
    await cluster.eventually(() => first.map(({ executor }) => executor.step)).toEqual([31, 21, 1])
    await cluster.eventually(() => requester.task(id, 0).progress?.fuel).toBe(`${31n * STEP_FUEL}`)
    expect(agreedStep(requester, id)).toBe(0)
    first[2]?.executor.advanceTo(11)
    await cluster.eventually(() => agreedStep(requester, id)).toBe(10)
  })

  it('CMP-3 make a node that resumes from them sign version 2 receipts, which fraud proofs cannot use', async () => {
    const versions: number[] = []
    const requester = await cluster.requester(':memory:', {}, (mesh) =>
      overrideMethods(mesh, {
        request: async (to, protocol, ...rest) => {
          const answer = await mesh.request(to, protocol, ...rest)
          if (protocol !== COMPUTE_PROTOCOL_IDS.reveal) return answer
          const { document } = decode(answer, revealResponseSchema, MIB)
          versions.push(verifyReceipts(document as Uint8Array, to).value.v)
          return answer
        },
      }),
    )
    const first = await volunteer(10)
    const id = await requester.submit(campaign(0))
    await cluster.eventually(() => agreedStep(requester, id)).toBe(10)
    await first.leave()
    await volunteer(STEPS)
    await expectRightResult(requester, id)
    expect(versions).toEqual([2])
  })

  it('CMP-9 are not used when the requester has a damaged copy', async () => {
    const { blocks, damage } = damageable()
    cluster = new Cluster({ blocks })
    const requester = await cluster.requester()
    const first = await volunteer(10)
    const id = await requester.submit(campaign(0))
    await cluster.eventually(() => agreedStep(requester, id)).toBe(10)
    await first.leave()
    damage()
    const { executor } = await volunteer(STEPS)
    await expectRightResult(requester, id)
    expect(executor.starts[0]).toBe(0)
  })
})

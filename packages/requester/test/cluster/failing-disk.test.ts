import { createConsentInventory } from '@askee/consent'
import { grantForTest, TEST_TERMS, testRegistry } from '@askee/consent/testing'
import { type BlockStore, digestOf, type LeaseId, type Logger, silentLogger } from '@askee/core'
import {
  createMemoryBlockStore,
  createMemoryMeshNetwork,
  overrideMethods,
  seededRandom,
  VirtualTime,
} from '@askee/core/testing'
import { createIdentity } from '@askee/keys'
import { expect, it } from 'vitest'
import type { Permit } from '../../../worker/src/execution/consent-guard.ts'
import { StorageQuotaManager } from '../../../worker/src/limits/consent-storage.ts'
import { createFunctionExecutor, EMPTY_MODULE, honestTask } from './support/function-executor.ts'
import { createConsentCheckedOperations } from './support/gated.ts'

const BYTES = new Uint8Array(1000).fill(7)
const DIGEST = digestOf(BYTES)
const LEASE = 'l' as LeaseId

/** Storage for a consent with a 2,500-byte quota, with injectable disk failures. */
function setUp() {
  const time = new VirtualTime()
  const random = seededRandom(8)
  const identity = createIdentity(random)
  const requester = createIdentity(random).id
  const { registry: consents, database } = testRegistry(identity.id, { clock: time, random })
  const { permissions } = TEST_TERMS
  const { id: token } = grantForTest(consents, requester, {
    permissions: { ...permissions, resources: { ...permissions.resources, storageGbMax: 2.5e-6 } },
  })
  const failing = { drops: false, sizes: false }
  const fail = (): never => {
    throw new Error('the disk is full')
  }
  const notes = createConsentInventory(database)
  const holdings = overrideMethods(notes, {
    drop: (...about: Parameters<typeof notes.drop>) => (failing.drops ? fail() : notes.drop(...about)),
  })
  const store = createMemoryBlockStore()
  const blocks: BlockStore = overrideMethods(store, {
    sizeOf: async (digest) => (failing.sizes ? fail() : store.sizeOf(digest)),
  })
  const executor = Object.assign(createFunctionExecutor(honestTask), {
    mostKeptBytes: () => 100,
    keptBytes: async () => (failing.sizes ? fail() : 0),
  })
  const storage = new StorageQuotaManager({ consents, holdings, blocks, executor })
  const warnings: unknown[] = []
  const logger: Logger = { ...silentLogger, warn: (details) => void warnings.push(details) }
  const mesh = createMemoryMeshNetwork({ clock: time, timers: time }).node(identity.id, { topics: new Map() })
  const gated = createConsentCheckedOperations({
    mesh,
    blocks,
    executor,
    consents,
    holdings,
    storage,
    logger,
  })
  const [kind] = permissions.tasks.kinds
  const manifest = {
    requester,
    kind,
    purpose: TEST_TERMS.purposes[0],
    resources: { memoryBytes: 65_536, wallTime: 1000 },
  }
  const permit = { consent: token, campaign: DIGEST, manifest } as unknown as Permit
  return { time, token, failing, storage, store, gated, permit, warnings, notes }
}

it('CON-2 keeps the storage usage correct when a full disk prevents deleting an inventory record', async () => {
  const { token, failing, storage, notes } = setUp()
  const hold = await storage.block(token, DIGEST, BYTES.byteLength)
  failing.drops = true
  // The block was never written.
  await hold.release()
  expect(await storage.use(token)).toMatchObject({ used: 0 })
  expect(storage.room(token)).toBe(2500)
  expect(notes.of([token])).toEqual([DIGEST])
  await storage.start()
  failing.drops = false
  await storage.start()
  expect(notes.of([token])).toEqual([])
})

it('CON-2 still counts and evicts a block whose size could not be read', async () => {
  const { token, failing, storage, store } = setUp()
  const hold = await storage.block(token, DIGEST, BYTES.byteLength)
  await store.put(BYTES)
  failing.sizes = true
  await expect(hold.release()).rejects.toThrow('the disk is full')
  failing.sizes = false
  expect(await storage.use(token)).toMatchObject({ used: 1000 })
  expect(storage.room(token)).toBe(2500)
  await storage.block(token, digestOf(Uint8Array.of(1)), 2000)
  expect(await store.has(DIGEST)).toBe(false)
})

it('CON-2 logs a warning instead of throwing when releasing a storage reservation hits a disk error', async () => {
  const { time, failing, gated, permit, warnings } = setUp()
  const limits = { fuel: 1n as never, memoryBytes: 65_536, outputBytes: 10, wallTime: 1000 as never }
  const request = { module: EMPTY_MODULE, input: Uint8Array.of(1), limits }
  const release = await gated.keep(permit, LEASE, BYTES)
  failing.sizes = true
  const execution = await gated.run(permit, digestOf(EMPTY_MODULE), request)
  await execution.outcome
  await time.until(() => warnings.length === 1)
  release()
  await time.until(() => warnings.length === 2)
})

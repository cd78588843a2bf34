import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createConsentInventory } from '@askee/consent'
import { grantForTest, testRegistry } from '@askee/consent/testing'
import { type Digest, silentLogger, systemRandom } from '@askee/core'
import { createMemoryBlockStore, VirtualTime } from '@askee/core/testing'
import { createIdentity } from '@askee/keys'
import { CONSENT_MIGRATIONS, closeWhenSynced, openDatabase } from '@askee/store'
import { afterEach, describe, expect, it } from 'vitest'
import { createConsentService } from '../../../src/features/consents/service.ts'

const cleanup: (() => unknown)[] = []
afterEach(async () => {
  for (const clean of cleanup.splice(0).reverse()) await clean()
})

const node = createIdentity(systemRandom)
const requester = createIdentity(systemRandom)

/** Sets up the state after a crash: a consent is revoked, but its data is not erased yet. */
async function setUpCrash(own: Digest[] = []) {
  const folder = mkdtempSync(join(tmpdir(), 'askee-erasure-'))
  const time = new VirtualTime()
  const database = openDatabase(join(folder, 'consents.db'), CONSENT_MIGRATIONS)
  cleanup.push(
    () => rmSync(folder, { recursive: true, force: true }),
    () => closeWhenSynced(database),
  )
  const { registry } = testRegistry(node.id, { clock: time, database })
  const holdings = createConsentInventory(database)
  const blocks = createMemoryBlockStore()
  const { id } = grantForTest(registry, requester.id)
  for (let i = 1; i <= 3; i++) holdings.note(id, await blocks.put(new Uint8Array(100).fill(i)))
  registry.revoke(id, 'enough')
  let isBroken = true
  const remove = (digest: Digest) =>
    isBroken ? Promise.reject(new Error('the disk')) : blocks.remove(digest)
  const upkeep = createConsentService({
    consents: registry,
    holdings,
    requester: {
      async *listBlocks() {
        yield* own
      },
    },
    blocks: { ...blocks, remove },
    executor: {},
    worker: {
      status: () => ({
        slots: 1,
        leases: [],
        completed: 0,
        failed: 0,
        refused: 0,
        credit: new Map(),
        worked: new Map(),
      }),
      untilStopped: async () => {},
    },
    clock: time,
    timers: time,
    logger: silentLogger,
  })
  const acts = () => registry.history.entries(id).map(({ act }) => act)
  const repair = () => {
    isBroken = false
  }
  return { id, time, database, blocks, holdings, upkeep, acts, repair }
}

describe('leftover data of an ended consent', () => {
  it('CON-5 does not block the agent’s start when erasing the data fails', async () => {
    const { id, time, blocks, holdings, upkeep, acts, repair } = await setUpCrash()
    await upkeep.start()
    await time.advance(3_000)
    expect(blocks.size()).toBe(300)
    expect(acts()).not.toContain('erased')
    repair()
    await time.advance(1_000)
    await expect.poll(() => blocks.size()).toBe(0)
    await expect.poll(acts).toContain('erased')
    expect(holdings.tokens()).not.toContain(id)
    await upkeep.stop()
  })

  it('CON-5 is erased after a repair has lost its inventory, but the data of ended jobs stays', async () => {
    const own: Digest[] = []
    const { blocks, holdings, upkeep, repair } = await setUpCrash(own)
    repair()
    own.push(await blocks.put(new Uint8Array(7)))
    await blocks.put(new Uint8Array(50))
    holdings.areComplete = () => false
    await upkeep.start()
    await upkeep.stop()
    expect(blocks.size()).toBe(7)
  })

  it('CON-5 is erased at start-up even when the disk is too full to record the erasure', async () => {
    const { time, database, blocks, upkeep, acts, repair } = await setUpCrash()
    repair()
    database.pragma('query_only = 1')
    await upkeep.start()
    expect(blocks.size()).toBe(0)
    expect(acts()).not.toContain('erased')
    database.pragma('query_only = 0')
    await time.advance(1_000)
    await expect.poll(acts).toContain('erased')
    await upkeep.stop()
  })
})

import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createConsentInventory } from '@askee/consent'
import { grantForTest, TEST_TERMS, testRegistry } from '@askee/consent/testing'
import {
  type BlockStore,
  type Digest,
  digestOf,
  type GetBlockOptions,
  type LeaseId,
  MIN_RESUMABLE_BLOCK_BYTES,
  systemClock,
} from '@askee/core'
import { createMemoryBlockStore, overrideMethods, seededRandom } from '@askee/core/testing'
import { createIdentity } from '@askee/keys'
import { createBlockStore } from '@askee/store'
import * as fc from 'fast-check'
import { afterAll, describe, expect, it } from 'vitest'
import { ConsentCheckedOperations } from '../src/execution/gated-work.ts'
import { StorageQuotaManager } from '../src/limits/consent-storage.ts'
import type { DiskReservation } from '../src/limits/storage-quota.ts'

const folder = mkdtempSync(join(tmpdir(), 'askee-storage-'))
afterAll(() => rmSync(folder, { recursive: true, force: true }))

const random = seededRandom(5)
const requester = createIdentity(random).id
const KB = 1e-6

/** A fake of an executor's cache of compiled code. */
function compiledCode(maxCodeBytes: number) {
  const kept = new Map<Digest, number>()
  return {
    kept,
    keptBytes: async (module: Digest) => kept.get(module) ?? 0,
    mostKeptBytes: () => maxCodeBytes,
    forget: async (module: Digest) => void kept.delete(module),
  }
}

function setUp(blocks: BlockStore = createMemoryBlockStore(), maxCodeBytes = 0) {
  const { registry, database } = testRegistry(createIdentity(random).id, { random })
  const holdings = createConsentInventory(database)
  const executor = compiledCode(maxCodeBytes)
  const parts = { consents: registry, holdings, blocks, executor }
  const grant = (storageGbMax: number) => {
    const { permissions } = TEST_TERMS
    const resources = { ...permissions.resources, storageGbMax }
    return grantForTest(registry, requester, { permissions: { ...permissions, resources } })
  }
  const storage = new StorageQuotaManager(parts)
  /** Reserves space and then writes, as the worker does. */
  const keep = async (token: string, bytes: Uint8Array, lease?: LeaseId): Promise<DiskReservation> => {
    const hold = await storage.block(token, digestOf(bytes), bytes.byteLength, lease)
    await blocks.put(bytes)
    return hold
  }
  const used = async (token: string) => (await storage.use(token))?.used
  return { registry, holdings, executor, blocks, parts, grant, storage, keep, used }
}

const block = (fill: number, bytes = 1000): Uint8Array => new Uint8Array(bytes).fill(fill)

describe('the disk limit of a consent', () => {
  it('CON-2 refuses a block that does not fit, before it is written', async () => {
    const { grant, storage, keep, blocks, used } = setUp()
    const { id, tokens } = grant(2.5 * KB)
    const [token] = tokens as [string]
    await keep(token, block(1))
    await keep(token, block(2))
    await expect(keep(token, block(3))).rejects.toMatchObject({
      code: 'consent/storage',
      message: expect.stringMatching(
        new RegExp(`1000 more bytes.*consent ${id}: it allows 2500, and its tasks need 2000 now`),
      ),
      details: { used: 2000, allowed: 2500, more: 1000 },
    })
    expect(blocks.size()).toBe(2000)
    expect(await storage.use(token)).toEqual({ used: 2000, allowed: 2500 })
    // A block that is already stored needs no more space.
    await keep(token, block(2))
    expect(await used(token)).toBe(2000)
  })

  it('CON-2 evicts only data that no task needs, least recently used first', async () => {
    const { grant, keep, blocks, holdings, used } = setUp()
    const [token] = grant(3 * KB).tokens as [string]
    const running = await keep(token, block(1))
    for (const fill of [2, 3]) await (await keep(token, block(fill))).release()
    await (await keep(token, block(2))).release()
    await keep(token, block(4))
    const has = await Promise.all([1, 2, 3, 4].map((fill) => blocks.has(digestOf(block(fill)))))
    expect(has).toEqual([true, true, false, true])
    expect(holdings.of([token])).toHaveLength(3)
    await expect(keep(token, block(5, 2000))).rejects.toMatchObject({ code: 'consent/storage' })
    // A refused reservation evicts nothing.
    expect(await blocks.has(digestOf(block(2)))).toBe(true)
    await running.release()
    await keep(token, block(5, 2000))
    expect(await used(token)).toBe(3000)
    expect(blocks.size()).toBe(3000)
  })

  it('CON-2 counts a shared block against both consents until each has evicted it', async () => {
    const { grant, keep, blocks, used } = setUp()
    const [a] = grant(2 * KB).tokens as [string]
    const [b] = grant(2 * KB).tokens as [string]
    await (await keep(a, block(1))).release()
    await (await keep(b, block(1))).release()
    expect([await used(a), await used(b), blocks.size()]).toEqual([1000, 1000, 1000])
    await keep(a, block(2, 2000))
    expect(await blocks.has(digestOf(block(1)))).toBe(true)
    expect([await used(a), await used(b)]).toEqual([2000, 1000])
    await keep(b, block(3, 2000))
    expect(await blocks.has(digestOf(block(1)))).toBe(false)
    expect([await used(a), await used(b)]).toEqual([2000, 2000])
  })

  it('CON-2 reserves space for a pending result until the reservation is used or withdrawn', async () => {
    const { grant, keep, storage } = setUp()
    const [token] = grant(3 * KB).tokens as [string]
    const lease = 'l' as LeaseId
    await (await keep(token, block(1))).release()
    storage.promise(lease, token, 2500)
    storage.promise(lease, token, 2500)
    expect(storage.room(token)).toBe(500)
    await expect(keep(token, block(2))).rejects.toMatchObject({ code: 'consent/storage' })
    await keep(token, block(3, 2400), lease)
    expect(storage.room(token)).toBe(600)
    storage.promise('other' as LeaseId, token, 600)
    storage.withdraw('other' as LeaseId)
    storage.withdraw('other' as LeaseId)
    expect(storage.room(token)).toBe(600)
  })

  it('CON-2 is enforced after a restart without reading any file, even if the limit was lowered', async () => {
    const init = {
      directory: join(folder, 'blocks'),
      maxBytes: 1e9,
      sealing: { key: random.bytes(32), random },
    }
    const { registry, grant, keep, parts, used } = setUp(await createBlockStore({ clock: systemClock }, init))
    const { id, tokens } = grant(1)
    const [token] = tokens as [string]
    for (let fill = 0; fill < 4; fill++) await keep(token, block(fill, 300_000))
    const before = await used(token)
    // On disk, blocks are encrypted and rounded up to whole pages.
    expect(before).toBe(4 * (74 * 4096 + 256))
    const unread = (): never => {
      throw new Error('a block was read')
    }
    const again = overrideMethods(await createBlockStore({ clock: systemClock }, init), {
      get: unread,
      readRange: unread,
    })
    const restarted = new StorageQuotaManager({ ...parts, blocks: again })
    await restarted.start()
    expect(await restarted.use(token)).toEqual({ used: before, allowed: 1e9 })
    registry.renew(id, { storageGbMax: 0.0007 })
    await restarted.trim()
    expect(await restarted.use(token)).toEqual({ used: 2 * again.diskBytes(300_000), allowed: 700_000 })
    expect(again.size()).toBeLessThan(700_000)
    // Restart again, after the limit was lowered while the worker was stopped.
    const [renewed] = registry.renew(id, { storageGbMax: 0.0004 }).tokens as [string]
    const third = new StorageQuotaManager({ ...parts, blocks: again })
    await third.start()
    expect(await third.use(renewed)).toEqual({ used: again.diskBytes(300_000), allowed: 400_000 })
    expect(again.size()).toBeLessThan(400_000)
  })

  it('CON-2 counts cached compiled code like any other evictable file', async () => {
    const { grant, keep, storage, executor, used } = setUp(createMemoryBlockStore(), 2000)
    const [token] = grant(3 * KB).tokens as [string]
    const [one, two] = [digestOf(block(7)), digestOf(block(8))]
    const first = await storage.compiled(token, one)
    expect(first).toBeDefined()
    // A concurrent compilation of the same module writes its own file.
    expect(await storage.compiled(token, one)).toBeUndefined()
    expect(await used(token)).toBe(2000)
    executor.kept.set(one, 800)
    await first?.release()
    expect(await used(token)).toBe(800)
    const again = await storage.compiled(token, one)
    expect(await used(token)).toBe(800)
    expect(await storage.compiled(token, two)).toBeDefined()
    await expect(keep(token, block(1, 300))).rejects.toMatchObject({ code: 'consent/storage' })
    await again?.release()
    await keep(token, block(1, 300))
    expect(executor.kept.size).toBe(0)
  })

  it('CON-2 is never exceeded by any concurrent mix of writes, releases, reservations and compilations', async () => {
    const act = fc.record({
      consent: fc.constantFrom(0, 1),
      kind: fc.constantFrom('block', 'code', 'promise', 'settle'),
      which: fc.nat(6),
    })
    await fc.assert(
      fc.property(fc.array(act, { minLength: 5, maxLength: 60 }), async (acts) => {
        const sizes = new Map<Digest, number>()
        const store = createMemoryBlockStore()
        let isWithin = (): void => {}
        const watched = overrideMethods(store, {
          put: async (bytes) => {
            const digest = await store.put(bytes)
            sizes.set(digest, bytes.byteLength)
            isWithin()
            return digest
          },
          remove: async (digest) => {
            sizes.delete(digest)
            return store.remove(digest)
          },
        })
        const { grant, storage, keep, executor, holdings, parts } = setUp(watched, 900)
        const consents = [2, 3].map((limit) => grant(limit * KB).tokens as [string])
        const open: DiskReservation[] = []
        isWithin = () => {
          for (const [i, tokens] of consents.entries()) {
            const all = holdings.of(tokens)
            const code = all.reduce((sum, digest) => sum + (executor.kept.get(digest) ?? 0), 0)
            const kept = all.reduce((sum, digest) => sum + (sizes.get(digest) ?? 0), 0)
            expect(code + kept).toBeLessThanOrEqual((i + 2) * 1000)
          }
        }
        await Promise.all(
          acts.map(async ({ consent, kind, which }, i) => {
            const [token] = consents[consent] as [string]
            if (kind === 'promise') storage.promise(`${i}` as LeaseId, token, which * 100)
            else if (kind === 'settle') await open[which]?.release()
            else if (kind === 'block') {
              const hold = await keep(token, block(which, which * 150)).catch(() => undefined)
              if (hold !== undefined) open.push(hold)
            } else {
              const module = digestOf(block(100 + which))
              const hold = await storage.compiled(token, module)
              if (hold === undefined) return
              executor.kept.set(module, 100 * which)
              isWithin()
              open.push(hold)
            }
          }),
        )
        await Promise.all(open.map((hold) => hold.release()))
        isWithin()
        const counted = new StorageQuotaManager(parts)
        await counted.start()
        for (const [token] of consents) expect(await counted.use(token)).toEqual(await storage.use(token))
      }),
      { numRuns: 25 },
    )
  })
})

describe('a crash', () => {
  it.each([
    { bytes: 1000, isVerified: false },
    { bytes: MIN_RESUMABLE_BLOCK_BYTES, isVerified: false },
    { bytes: 1000, isVerified: true },
  ])(
    'STO-3 gives access to another requester’s block of $bytes bytes only after a verified download ($isVerified)',
    async ({ bytes, isVerified }) => {
      const { registry, parts, storage, keep, blocks, grant } = setUp()
      const secret = block(1, bytes)
      await keep(grantForTest(registry, createIdentity(random).id).tokens[0]!, secret)
      const permit = {
        consent: grant(1).tokens[0],
        manifest: { requester, resources: { outputBytes: 1 } },
      } as never
      const received = Promise.withResolvers<void>()
      const getBlock = async (_: Digest, { admit, onProgress }: GetBlockOptions) => {
        await admit?.(bytes)
        onProgress?.({ bytes, totalBytes: bytes } as never)
        received.resolve()
        return isVerified ? secret : new Promise(() => {})
      }
      const consents = { ...registry, check: () => TEST_TERMS.permissions }
      const open = (storage: StorageQuotaManager) =>
        new ConsentCheckedOperations({
          ...parts,
          consents,
          storage,
          mesh: { getBlock },
          requesterReputation: () => 0,
        } as never)
      const fetching = open(storage).fetch(permit, digestOf(secret), {
        maxBytes: bytes,
        signal: new AbortController().signal,
        onProgress() {},
      })
      await Promise.race([fetching, isVerified ? fetching : received.promise])
      const restarted = new StorageQuotaManager(parts)
      await restarted.start()
      expect((await open(restarted).pin(permit, digestOf(secret), bytes)) !== undefined).toBe(isVerified)
      expect(await blocks.has(digestOf(secret))).toBe(true)
    },
  )
})

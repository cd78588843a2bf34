import { globSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import {
  availableDiskBytes,
  claimDiskSpace,
  claimingDiskSpace,
  digestOf,
  measureDisk,
  systemClock,
  systemRandom,
  utf8,
} from '@askee/core'
import { KIB, MIB } from '@askee/core/units'
import { afterAll, describe, expect, it } from 'vitest'
import { canMountDisks, mountSmallDisk } from '../../../test/fixtures/small-disk.ts'
import { createBlockStore } from '../src/index.ts'

const folder = mkdtempSync(join(tmpdir(), 'askee-reserve-'))
afterAll(() => rmSync(folder, { recursive: true, force: true }))
const DISK_FULL = { code: 'blocks/full', details: { disk: true } }
const partial = digestOf(utf8('partial'))
const block = (megabytes: number, fill = 0): Uint8Array => new Uint8Array(megabytes * MIB).fill(fill)

/** A store on a disk of 10 MiB, whose reserve is 512 KiB. */
async function setUp(maxBytes = 1e10) {
  const path = mkdtempSync(join(folder, 'disk-'))
  const disk = mountSmallDisk(path, 10 * MIB)
  const directory = join(path, 'blocks')
  const sealing = { key: new Uint8Array(32), random: systemRandom }
  const store = await createBlockStore({ clock: systemClock }, { directory, maxBytes, sealing })
  /** @param before is awaited before each piece */
  const download = (bytes: Uint8Array, before = (_offset: number): unknown => undefined): Promise<void> => {
    async function* read(offset: number): AsyncGenerator<Uint8Array> {
      for (let at = offset; at < bytes.length; at += 64 * KIB) {
        await before(at)
        yield bytes.subarray(at, at + 64 * KIB)
      }
    }
    return store.resume({ digest: digestOf(bytes), length: bytes.length, partial, read })
  }
  return { path, disk, store, download, files: () => globSync('*/*', { cwd: directory }) }
}

describe.skipIf(!canMountDisks)('the disk’s reserve (needs root on Linux)', () => {
  it('GOV-10 is a twentieth of a small disk, and 500 MB of a large one', () => {
    mountSmallDisk(join(folder, 'small'), 20 * MIB)
    mountSmallDisk(join(folder, 'large'), 2 ** 40)
    const reserveOf = (name: string) => measureDisk(join(folder, name, 'not/created'))?.reserveBytes
    expect([reserveOf('small'), reserveOf('large')]).toEqual([MIB, 500e6])
  })

  it('GOV-10 refuses a download before its first byte, and evicts nothing for it', async () => {
    const { store, download, files } = await setUp()
    await store.put(block(1, 1))
    await expect(download(block(9.75), () => expect.unreachable())).rejects.toMatchObject(DISK_FULL)
    expect(files()).toHaveLength(1)
  })

  it('GOV-10 is not counted twice by concurrent writes', async () => {
    const { path, store, download } = await setUp()
    const [begun, resumed] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
    const first = download(block(6), () => {
      begun.resolve()
      return resumed.promise
    })
    await begun.promise
    await expect(store.put(block(6, 1))).rejects.toMatchObject(DISK_FULL)
    resumed.resolve()
    await first
    await store.remove(digestOf(block(6)))
    expect(availableDiskBytes(path)).toBeGreaterThan(9 * MIB)
  })

  it('GOV-10 still holds after a stream of text, and after a claim that is not a number', async () => {
    const { path, store } = await setUp()
    expect(await Array.fromAsync(claimingDiskSpace(path, ['text']))).toEqual(['text'])
    expect(() => claimDiskSpace(path, Number.NaN)).toThrow(RangeError)
    await expect(store.put(block(9.75))).rejects.toMatchObject(DISK_FULL)
  })

  it('GOV-10 evicts the oldest blocks of a cache, but never results', async () => {
    const [cache, results] = [await setUp(), await setUp(Number.POSITIVE_INFINITY)]
    for (const { store } of [cache, results]) for (const fill of [1, 2]) await store.put(block(4, fill))
    await cache.store.put(block(4, 3))
    const has = (fill: number) => cache.store.has(digestOf(block(4, fill)))
    expect(await Promise.all([1, 2, 3].map(has))).toEqual([false, true, true])
    await expect(results.store.put(block(4, 3))).rejects.toMatchObject(DISK_FULL)
    expect(results.files()).toHaveLength(2)
  })

  it.for([0, 2 * MIB])(
    'GOV-10 ends a download and frees its space if others leave %i bytes',
    async (left) => {
      const { disk, download, files } = await setUp()
      const filling = download(block(8), (at) => at === 4 * MIB && disk.fill(left))
      await expect(filling).rejects.toMatchObject(DISK_FULL)
      expect(files()).toEqual([])
    },
  )

  it('GOV-10 keeps an interrupted download while space is short, and needs space only for its rest', async () => {
    const { path, store, download } = await setUp()
    const cut = download(block(8), (at) => at === 6 * MIB && Promise.reject(new Error('cut off')))
    await expect(cut).rejects.toThrow('cut off')
    const otherWrite = claimDiskSpace(path, 3 * MIB)
    await expect(download(block(8))).rejects.toMatchObject(DISK_FULL)
    otherWrite.release()
    await download(block(8), (at) => expect(at).toBeGreaterThan(5 * MIB))
    expect(await store.has(digestOf(block(8)))).toBe(true)
  })
})

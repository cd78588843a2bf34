import { mkdirSync, readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { type AskeeError, digestOf, errorCode, systemRandom, utf8 } from '@askee/core'
import { VirtualTime } from '@askee/core/testing'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { createBlockStore, fileDiskBytes } from '../src/index.ts'
import { allocatedBytes, createTestFolder, readAllFileBytes } from './support/folder.ts'

const folder = createTestFolder()
const clock = new VirtualTime()
const KEY = new Uint8Array(32).fill(7)
const CHUNK = 256 * 1024

let number = 0
const newFolder = (): string => join(folder, `${number++}`)
/** The errors that the block store passed to `onDamaged`, in order. */
const reports: AskeeError[] = []
const open = (directory: string, maxBytes = 2 ** 30, key: Uint8Array | undefined = KEY) =>
  createBlockStore(
    { clock },
    {
      directory,
      maxBytes,
      ...(key.byteLength > 0 && { sealing: { key, random: systemRandom } }),
      onDamaged: (error) => void reports.push(error),
    },
  )
const PLAIN = new Uint8Array(0)
const block = (fill: number, length = 300) => new Uint8Array(length).fill(fill)
const files = (directory: string): string[] =>
  readdirSync(directory, { recursive: true, withFileTypes: true })
    .filter((one) => one.name.endsWith('.sealed'))
    .map((one) => join(one.parentPath, one.name))

/** Disk space of a small block that is alone in its subdirectory. */
const SMALL_BLOCK = fileDiskBytes(1) + 4096

describe('encrypted blocks', () => {
  it('CMP-9 keep the real disk usage of many small blocks within the limit', async () => {
    const directory = newFolder()
    const store = await open(directory, 1_500_000)
    await Promise.all(Array.from({ length: 400 }, (_, i) => store.put(utf8(`${i}`))))
    expect(store.size()).toBeLessThanOrEqual(1_500_000)
    expect(allocatedBytes(directory)).toBeLessThanOrEqual(store.size())
    expect(store.size()).toBeGreaterThan(1_400_000)
    expect((await open(directory)).size()).toBe(store.size())
    await store.removeAllBut(() => [])
    expect([store.size(), readdirSync(directory)]).toEqual([0, ['key-check']])
  })

  it('CMP-9 count their encryption overhead towards the disk usage', async () => {
    const store = await open(newFolder())
    expect(store.diskBytes(4096)).toBe(fileDiskBytes(2 * 4096))
  })

  it('STO-1 reveal neither their content nor their digest on disk', async () => {
    const directory = newFolder()
    const text = utf8('The quick brown fox of the clinic in Altdorf. '.repeat(1000))
    const digest = await (await open(directory)).put(text)
    expect(readAllFileBytes(directory).includes('brown fox')).toBe(false)
    expect(readdirSync(directory, { recursive: true }).join()).not.toContain(digest.slice(0, 8))
    const store = await open(directory)
    expect(await store.get(digest)).toEqual(text)
    expect(await store.sizeOf(digest)).toBe(text.byteLength)
    expect(store.size()).toBe(store.diskBytes(text.byteLength) + 4096)
  })

  it('STO-1 are stored identically however their input stream is chunked', async () => {
    const store = await open(newFolder())
    await fc.assert(
      fc.property(
        fc.array(fc.integer({ min: 0, max: 400_000 }), { maxLength: 5 }),
        fc.integer({ min: 0, max: 255 }),
        async (lengths, fill) => {
          const pieces = lengths.map((length, i) => block((fill + i) % 256, length))
          const whole = Buffer.concat(pieces)
          const before = store.size()
          const isNew = !(await store.has(digestOf(whole)))
          await store.receive(digestOf(whole), whole.byteLength, pieces)
          expect(Buffer.from((await store.get(digestOf(whole)))!).equals(whole)).toBe(true)
          const added = store.size() - before - (isNew ? store.diskBytes(whole.byteLength) : 0)
          expect(isNew ? [0, 4096] : [0]).toContain(added)
        },
      ),
      { numRuns: 25, seed: 8 },
    )
  })

  it('STO-2 are not stored if the stream does not match their digest or length', async () => {
    const directory = newFolder()
    const store = await open(directory)
    const digest = digestOf(block(1))
    for (const [length, pieces] of [
      [300, [block(2)]],
      [300, [block(1), block(1)]],
      [400, [block(1)]],
    ] as const) {
      await expect(store.receive(digest, length, pieces)).rejects.toMatchObject({
        code: 'blocks/other-bytes',
      })
    }
    expect([
      store.size(),
      await store.has(digest),
      readdirSync(directory, { recursive: true }).filter((name) => String(name).endsWith('.tmp')),
    ]).toEqual([0, false, []])
  })

  it('STO-2 refuse a wrong stream also if they are stored, so that a digest does not prove possession', async () => {
    const store = await open(newFolder())
    const digest = await store.put(block(1))
    await expect(store.receive(digest, 300, [block(2)])).rejects.toMatchObject({ code: 'blocks/other-bytes' })
    await store.receive(digest, 300, [block(1)])
    expect(await store.get(digest)).toEqual(block(1))
  })

  it('STO-2 reserve disk space while they are being received, without blocking other writes', async () => {
    const store = await open(newFolder(), 2 * SMALL_BLOCK)
    const { promise: rest, resolve: goOn } = Promise.withResolvers<void>()
    const slow = async function* () {
      yield block(1, 300)
      await rest
      yield block(1, 300)
    }
    const arriving = store.receive(digestOf(block(1, 600)), 600, slow())
    await store.put(block(2, 300))
    await expect(store.put(block(3, 9000))).rejects.toMatchObject({ code: 'blocks/full' })
    goOn()
    await arriving
    expect([await store.has(digestOf(block(1, 600))), store.size()]).toEqual([true, SMALL_BLOCK])
  })

  it('CON-5 are removed by `removeAllBut` after a restart, unless they are pinned or on the list to keep', async () => {
    const directory = newFolder()
    const before = await open(directory)
    const [named, pinned, rest] = await Promise.all([1, 2, 3].map((fill) => before.put(block(fill))))
    const store = await open(directory)
    store.pin(pinned!)
    // The list is evaluated only after the earlier put has finished.
    const put = store.put(block(4))
    const kept = () => [named!, digestOf(block(4))]
    expect(await store.removeAllBut(kept)).toBe(1)
    const all = [named!, pinned!, rest!, await put]
    expect(await Promise.all(all.map((digest) => store.has(digest)))).toEqual([true, true, false, true])
    expect([files(directory).length, store.size()]).toEqual([3, 3 * SMALL_BLOCK])
  })

  it('STO-1 can be read in any byte range, whatever their length', async () => {
    const store = await open(newFolder())
    const pattern = Uint8Array.from({ length: 5 * CHUNK + 256 }, (_, i) => (i * 31 + (i >> 8)) & 255)
    const length = fc.oneof(
      fc.integer({ min: 0, max: 3 * CHUNK }),
      fc.constantFrom(0, 1, CHUNK - 1, CHUNK, CHUNK + 1, 4 * CHUNK, 4 * CHUNK + 1, 5 * CHUNK),
    )
    await fc.assert(
      fc.property(
        length,
        fc.nat(255),
        fc.nat(6 * CHUNK),
        fc.nat(6 * CHUNK),
        async (size, start, from, count) => {
          const bytes = pattern.slice(start, start + size)
          const digest = await store.put(bytes)
          expect(digest).toBe(digestOf(bytes))
          expect(
            Buffer.compare((await store.readRange(digest, from, count))!, bytes.slice(from, from + count)),
          ).toBe(0)
          expect(Buffer.compare((await store.get(digest))!, bytes)).toBe(0)
        },
      ),
      { numRuns: 25 },
    )
  })

  it('STO-1 are reported and deleted if any byte is flipped or the file is truncated', async () => {
    const directory = newFolder()
    const bytes = block(3, 70)
    const digest = await (await open(directory)).put(bytes)
    const path = files(directory)[0]!
    const whole = readFileSync(path)
    const broken = [...whole.keys()].flatMap((at) => {
      const flipped = Buffer.from(whole)
      flipped[at] = flipped[at]! ^ (1 << (at % 8))
      return [flipped, whole.subarray(0, at)]
    })
    for (const [i, contents] of broken.entries()) {
      mkdirSync(dirname(path), { recursive: true })
      writeFileSync(path, contents)
      reports.length = 0
      const store = await open(directory)
      // Both methods verify the whole block first, so they can share the cases.
      const read = i % 4 < 2 ? store.get(digest) : store.readRange(digest, 0, 1)
      expect(await read).toBeUndefined()
      expect(reports.map(errorCode)).toEqual(['blocks/damaged'])
      expect(reports[0]?.message).toContain(path)
      expect([await store.has(digest), store.size(), files(directory)]).toEqual([false, 0, []])
    }
    await (await open(directory)).put(bytes)
    expect(await (await open(directory)).get(digest)).toEqual(bytes)
  })

  it('STO-1 are rejected if chunks are missing, reordered or taken from another block', async () => {
    const directory = newFolder()
    const store = await open(directory)
    const bytes = Uint8Array.from({ length: 3 * CHUNK }, (_, i) => (i * 7) & 255)
    const digest = await store.put(bytes)
    const path = files(directory)[0]!
    const whole = readFileSync(path)
    const other = await store.put(block(9, 3 * CHUNK))
    const otherPath = files(directory).find((one) => one !== path)!
    const otherWhole = readFileSync(otherPath)
    const chunk = (from: Buffer, i: number) =>
      from.subarray(24 + i * (CHUNK + 16), 24 + (i + 1) * (CHUNK + 16))
    const header = whole.subarray(0, 24)
    const [a, b, c] = [chunk(whole, 0), chunk(whole, 1), chunk(whole, 2)]
    const forged = [
      Buffer.concat([header, a, b]),
      Buffer.concat([header, b, a, c]),
      Buffer.concat([header, a, b, c, c]),
      Buffer.concat([header, a, b, chunk(otherWhole, 2)]),
      Buffer.concat([otherWhole.subarray(0, 24), a, b, c]),
      otherWhole,
    ]
    for (const contents of forged) {
      mkdirSync(dirname(path), { recursive: true })
      writeFileSync(path, contents)
      expect(await (await open(directory)).get(digest)).toBeUndefined()
    }
    mkdirSync(dirname(path), { recursive: true })
    writeFileSync(path, whole)
    renameSync(path, `${path}.x`)
    renameSync(otherPath, path)
    renameSync(`${path}.x`, otherPath)
    const swapped = await open(directory)
    expect([await swapped.get(digest), await swapped.readRange(other, 0, 9)]).toEqual([undefined, undefined])
  })

  it('STO-1 return no data for a byte range that was modified on disk after the block was stored', async () => {
    const directory = newFolder()
    const store = await open(directory)
    const digest = await store.put(block(1, 2 * CHUNK))
    const path = files(directory)[0]!
    const bytes = readFileSync(path)
    bytes[100] = bytes[100]! ^ 1
    writeFileSync(path, bytes)
    expect(await store.readRange(digest, CHUNK, 10)).toEqual(block(1, 10))
    expect(await store.readRange(digest, 0, 10)).toBeUndefined()
    expect(await store.has(digest)).toBe(false)
  })

  it('STO-2 are repaired by storing them again if their file was damaged before a restart', async () => {
    const directory = newFolder()
    const digest = await (await open(directory)).put(block(1))
    const [path = ''] = files(directory)
    const bytes = readFileSync(path)
    bytes[40]! ^= 1
    writeFileSync(path, bytes)
    const store = await open(directory)
    expect(await store.put(block(1))).toBe(digest)
    expect(await store.get(digest)).toEqual(block(1))
    expect(store.size()).toBe(SMALL_BLOCK)
  })

  it('STO-1 are left intact when the store is opened with a wrong or missing key', async () => {
    const directory = newFolder()
    const digest = await (await open(directory)).put(block(1))
    const other = new Uint8Array(32).fill(8)
    await expect(open(directory, 1000, other)).rejects.toMatchObject({ code: 'store/wrong-key' })
    await expect(open(directory, 1000, PLAIN)).rejects.toMatchObject({ code: 'store/wrong-key' })
    for (const contents of ['', 'askee-blocks-1\n', 'x'.repeat(40)]) {
      writeFileSync(join(directory, 'key-check'), contents)
      expect(await (await open(directory)).get(digest)).toEqual(block(1))
    }
  })

  it('STO-1 are created from the intact blocks of a plaintext store when that store is first opened with a key', async () => {
    const directory = newFolder()
    const plain = await open(directory, 2 ** 30, PLAIN)
    const text = utf8('in clear until now')
    const digests = [await plain.put(text), await plain.put(block(5, CHUNK + 1)), await plain.put(block(6))]
    writeFileSync(join(directory, digests[2]!.slice(0, 2), digests[2]!), block(7))
    const store = await open(directory)
    expect(readAllFileBytes(directory).includes('in clear')).toBe(false)
    expect(await store.get(digests[0]!)).toEqual(text)
    expect(await store.get(digests[1]!)).toEqual(block(5, CHUNK + 1))
    expect(await store.has(digests[2]!)).toBe(false)
    expect(files(directory)).toHaveLength(2)
    expect(store.size()).toBe(SMALL_BLOCK + store.diskBytes(CHUNK + 1) + 4096)
  })

  it('CMP-9 stay within the storage limit after a restart with partly written files on disk', async () => {
    const directory = newFolder()
    const store = await open(directory, 3 * SMALL_BLOCK)
    const first = await store.put(block(1))
    store.pin(first)
    for (let i = 2; i < 9; i++) {
      await clock.advance(10)
      await store.put(block(i))
    }
    expect(store.size()).toBe(3 * SMALL_BLOCK)
    expect(await store.has(first)).toBe(true)
    await expect(store.put(block(99, 22_000))).rejects.toMatchObject({ code: 'blocks/full' })
    mkdirSync(join(directory, 'aa'), { recursive: true })
    writeFileSync(join(directory, 'aa', `${'a'.repeat(64)}.sealed.0.tmp`), 'half')
    expect((await open(directory)).size()).toBe(3 * SMALL_BLOCK)
    expect(readdirSync(directory, { recursive: true }).join()).not.toContain('.tmp')
  })
})

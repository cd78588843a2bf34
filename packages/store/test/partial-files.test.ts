import { globSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type BlockStore, digestOf, systemClock, systemRandom, utf8 } from '@askee/core'
import { KIB, MIB } from '@askee/core/units'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { createBlockStore } from '../src/blocks/block-store.ts'
import { removeFolder } from './support/folder.ts'

const content = systemRandom.bytes(3 * MIB + 5)
const digest = digestOf(content)
const partial = digestOf(utf8('partial'))
const sealing = { key: systemRandom.bytes(32), random: systemRandom }
let directory: string
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'askee-'))
})
afterEach(() => removeFolder(directory))

const open = (maxBytes = 64 * MIB) =>
  createBlockStore({ clock: systemClock }, { directory, maxBytes, sealing })
const partialFiles = () => globSync('*/*.part', { cwd: directory }).map((name) => join(directory, name))

/** Returns the offset from which the store asked for data. */
async function send(
  store: Required<BlockStore>,
  { until = content.length, bytes = content, name = partial } = {},
) {
  let start = -1
  async function* read(offset: number) {
    start = offset
    for (let at = offset; at < until; at += 50_000) yield bytes.subarray(at, Math.min(until, at + 50_000))
    if (until < bytes.length) throw new Error('outage')
  }
  await store.resume({ digest, length: bytes.length, partial: name, read })
  return start
}

async function interrupted(maxBytes?: number) {
  const store = await open(maxBytes)
  await expect(send(store, { until: 2600 * KIB })).rejects.toThrow('outage')
  return store
}

describe('a partial file', () => {
  it('NET-8 continues after a restart, and then counts once', async () => {
    expect(await (await interrupted()).has(digest)).toBe(false)
    const store = await open()
    expect(store.partialSizeOf(partial)).toBe(content.length)
    expect(await send(store)).toBe(2560 * KIB)
    const reopened = await open()
    expect((await reopened.get(digest))?.length).toBe(content.length)
    expect([store.size(), partialFiles()]).toEqual([reopened.size(), []])
  })

  it('NET-8 is encrypted, and continues before a page that a power cut has lost', async () => {
    await interrupted()
    const [path = ''] = partialFiles()
    expect(readFileSync(path).includes(Buffer.from(content.subarray(0, 32)))).toBe(false)
    writeFileSync(path, readFileSync(path).fill(0, 1100 * KIB, 1104 * KIB))
    const store = await open()
    expect(await send(store)).toBe(MIB)
    expect((await store.get(digest))?.length).toBe(content.length)
  })

  it('CMP-9 is of no use under another name', async () => {
    expect(await send(await interrupted(), { name: digest })).toBe(0)
  })

  it('CMP-9 is deleted if its content turns out wrong', async () => {
    const store = await interrupted()
    await expect(send(store, { bytes: new Uint8Array(content.length) })).rejects.toMatchObject({
      code: 'blocks/other-bytes',
    })
    expect([store.size(), partialFiles()]).toEqual([0, []])
  })

  it('NET-8 has one writer at a time', async () => {
    const store = await interrupted()
    expect(await Promise.all([send(store), send(store)])).toEqual([2560 * KIB, 0])
    expect((await store.get(digest))?.length).toBe(content.length)
    expect(store.size()).toBe((await open()).size())
  })

  it.for([
    ['removed', (store: BlockStore) => store.remove(partial)],
    ['swept', (store: BlockStore) => store.removeAllBut(() => [])],
    ['evicted', (store: BlockStore) => store.put(new Uint8Array(2 * MIB))],
  ] as const)('CON-2 is %s like a block', async ([, erase]) => {
    const store = await interrupted(4 * MIB)
    await store.removeAllBut(() => [partial])
    expect(partialFiles()).toHaveLength(1)
    await erase(store)
    expect(partialFiles()).toEqual([])
  })
})

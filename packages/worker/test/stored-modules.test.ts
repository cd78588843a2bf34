import { createCipheriv } from 'node:crypto'
import { AskeeError, type Digest, digestOf, silentLogger } from '@askee/core'
import { describe, expect, it } from 'vitest'
import { InstrumentedModuleStore } from '../src/data/stored-modules.ts'
import { openLedger } from '../src/ledger.ts'

const bytes = new Uint8Array(9 * 2 ** 20).fill(1).fill(2, 5 * 2 ** 20)
const module = { bytes, digest: digestOf(bytes), memoryBytes: 65_536, entry: 'run' } as const
const permit = { consent: 'c' } as never

/** Creates a fake disk that holds `capacity` blocks, and a `start` function that opens a module store on it. */
function machine(capacity: number) {
  const disk = new Map<Digest, Uint8Array>()
  const pins = new Set<Uint8Array>()
  const gated = {
    async keep(_permit: unknown, _lease: unknown, block: Uint8Array) {
      if (disk.size === capacity) throw new AskeeError('consent/storage', 'no room')
      disk.set(digestOf(block), block)
      pins.add(block)
      return () => pins.delete(block)
    },
    kept: async (_permit: unknown, digest: Digest) => disk.get(digest),
  }
  const ledger = openLedger(':memory:')
  const start = () =>
    new InstrumentedModuleStore({ gated: gated as never, logger: silentLogger, ledger: () => ledger })
  return { disk, pins, start }
}

describe('large instrumented modules', () => {
  it('WSM-8 are read from disk after a restart, until one of their blocks is evicted', async () => {
    const { disk, pins, start } = machine(10)
    await start().save(permit, 'key', module)
    expect(pins.size).toBe(0)
    const loaded = await start().load(permit, 'key')
    expect({ ...loaded, bytes: digestOf(loaded?.bytes as Uint8Array) }).toEqual({
      ...module,
      bytes: module.digest,
    })
    expect(await start().load(permit, 'another key')).toBeUndefined()
    disk.delete([...disk.keys()][1] as Digest)
    expect(await start().load(permit, 'key')).toBeUndefined()
  })

  it('M-35 have most blocks in common if one has a few more bytes at its start', async () => {
    const { disk, start } = machine(100)
    const zeros = new Uint8Array(12 * 2 ** 20)
    const code = createCipheriv('aes-128-ctr', zeros.subarray(0, 16), zeros.subarray(0, 16)).update(zeros)
    await start().save(permit, 'first', { ...module, bytes: code })
    const before = disk.size
    await start().save(permit, 'second', { ...module, bytes: Buffer.concat([Uint8Array.of(1, 2), code]) })
    expect(disk.size).toBe(before + 1)
  })

  it('WSM-8 are shared in memory while in use, even when they do not fit on disk', async () => {
    const { pins, start } = machine(1)
    const modules = start()
    await modules.save(permit, 'key', module)
    expect(pins.size).toBe(0)
    expect((await modules.load(permit, 'key'))?.bytes).toBe(bytes)
    expect(await start().load(permit, 'key')).toBeUndefined()
  })
})

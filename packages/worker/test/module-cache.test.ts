import { type Digest, digestOf, silentLogger } from '@askee/core'
import { LARGE_MODULE_BYTES, surveyModule } from '@askee/wasm'
import { ModuleBuilder } from '@askee/wasm/testing'
import { expect, it } from 'vitest'
import { ModuleCache } from '../src/data/module-cache.ts'
import { openLedger } from '../src/ledger.ts'

/** Builds a task that is large because of its data, so that its passes are quick. */
function buildLargeTask(): Uint8Array {
  const builder = new ModuleBuilder().memory(300, 300).exportMemory()
  const code = builder.exportFunction('run', builder.func([], [], [], [])).bytes()
  const leb = (value: number): number[] =>
    [0, 7, 14, 21].map((by) => ((value >> by) & 127) | (by < 21 ? 128 : 0))
  const segment = [1, 0, 0x41, 0, 0x0b, ...leb(LARGE_MODULE_BYTES)]
  const head = Uint8Array.of(11, ...leb(segment.length + LARGE_MODULE_BYTES), ...segment)
  return Buffer.concat([code, head, new Uint8Array(LARGE_MODULE_BYTES)])
}

it('CMP-21 adds checkpoints to a large module once a task needs them, and prepares each form once', async () => {
  const [task, disk, ledger] = [buildLargeTask(), new Map<Digest, Uint8Array>(), openLedger(':memory:')]
  let downloads = 0
  const gated = {
    fetch: async () => ++downloads && task,
    keep: async (_permit: unknown, _lease: unknown, block: Uint8Array) =>
      disk.set(digestOf(block), block) && (() => {}),
    kept: async (_permit: unknown, digest: Digest) => disk.get(digest),
  }
  const context = {
    gated,
    logger: silentLogger,
    supports: () => false,
    ledger: () => ledger,
    init: { modules: 4, moduleBytes: 2 ** 30 },
  }
  const permit = { consent: 'c', manifest: { module: 'm', resources: { memoryBytes: 2 ** 25 } } } as never
  const hasCheckpoints = async (cache: ModuleCache, isNeeded: boolean): Promise<boolean> => {
    const { bytes, isProvisional } = await cache.get(permit, new AbortController().signal, isNeeded)
    expect(surveyModule(bytes).exports.includes('step')).toBe(!isProvisional)
    return !isProvisional
  }
  const restart = (name = 'native'): ModuleCache =>
    new ModuleCache({ ...context, executor: { describe: () => ({ name }) } } as never)
  expect([await hasCheckpoints(restart(), false), downloads]).toEqual([false, 1])
  const cache = restart()
  expect([await hasCheckpoints(cache, false), downloads]).toEqual([false, 1])
  const aborting = new AbortController()
  const aborted = cache.get(permit, aborting.signal, true)
  setImmediate(() => aborting.abort())
  await expect(aborted).rejects.toThrow()
  expect(await hasCheckpoints(cache, false)).toBe(false)
  expect([await hasCheckpoints(cache, true), await hasCheckpoints(cache, false)]).toEqual([true, true])
  expect([await hasCheckpoints(restart(), false), downloads]).toEqual([true, 3])
  disk.clear()
  expect(await hasCheckpoints(restart('browser'), false)).toBe(true)
}, 120_000)

it('CMP-21 asks for an upgrade after every five minutes that one consent spent on a provisional module', () => {
  const cache = new ModuleCache({ init: { modules: 4, moduleBytes: 1 } } as never)
  const spend = (consent: string, minutes: number): boolean =>
    cache.addProvisionalTime({ consent, manifest: { module: 'm', resources: {} } } as never, minutes * 60_000)
  expect([spend('a', 3), spend('b', 3), spend('a', 2), spend('a', 4), spend('a', 1)]).toEqual([
    false,
    false,
    true,
    false,
    true,
  ])
})

it('CMP-21 serves a provisional module that exceeds the cache while its upgrade runs', async () => {
  const task = buildLargeTask()
  const upgrading = Promise.withResolvers<void>()
  const instrument = async (bytes: Uint8Array, { checkpoints }: { checkpoints: boolean }) => {
    if (!checkpoints) return { bytes, admission: { entry: 'run' } }
    upgrading.resolve()
    return new Promise(() => {})
  }
  const cache = new ModuleCache({
    gated: { fetch: async () => task, keep: async () => () => {} },
    executor: { describe: () => ({ name: 'native' }) },
    init: { modules: 4, moduleBytes: 1 },
    ledger: () => null,
    supports: () => false,
    instrument,
  } as never)
  const permit = { consent: 'c', manifest: { module: 'm', resources: { memoryBytes: 2 ** 25 } } } as never
  const { signal } = new AbortController()
  await cache.get(permit, signal)
  cache.addProvisionalTime(permit, 1000)
  void cache.get(permit, signal, true)
  await upgrading.promise
  const blocked = new Promise((resolve) => setImmediate(resolve, false))
  expect(await Promise.race([cache.get(permit, signal).then((one) => one.isProvisional), blocked])).toBe(true)
})

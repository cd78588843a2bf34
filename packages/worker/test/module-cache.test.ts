import { type Digest, digestOf, silentLogger } from '@askee/core'
import { instrument as instrumentNow, surveyModule } from '@askee/wasm'
import { buildLargeTask } from '@askee/wasm/testing'
import { expect, it, vi } from 'vitest'
import { ModuleCache } from '../src/data/module-cache.ts'
import { openLedger } from '../src/ledger.ts'

it('CMP-21 adds checkpoints to a large module only for the tasks that need them, and prepares each form once', async () => {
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
    isRegisteredWith: () => false,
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
  expect([await hasCheckpoints(cache, true), await hasCheckpoints(cache, false)]).toEqual([true, false])
  const restarted = restart()
  const both = await Promise.all([hasCheckpoints(restarted, true), hasCheckpoints(restarted, false)])
  expect([both, await hasCheckpoints(restart(), false), downloads]).toEqual([[true, false], false, 3])
  disk.clear()
  expect(await hasCheckpoints(restart('browser'), false)).toBe(true)
}, 120_000)

it.each([
  { what: 'meters', checkpoints: false },
  { what: 'converts', checkpoints: true },
])('M-35 $what a large module once for all memory sizes, for each consent', async ({ checkpoints }) => {
  const [disk, ledger] = [new Map<Digest, Uint8Array>(), openLedger(':memory:')]
  // As in a language runtime, the last functions get the compact form.
  const instrument = vi.fn(async (bytes: Uint8Array, options: object) =>
    instrumentNow(bytes, { ...options, compactFrom: 1 }),
  )
  /** Prepares the tasks concurrently, after a restart. */
  const countPasses = async (consent: string, ...tasks: Uint8Array[]): Promise<number> => {
    const byDigest = new Map(tasks.map((task) => [digestOf(task), task]))
    const gated = {
      fetch: async (_permit: unknown, digest: Digest) => byDigest.get(digest),
      keep: async (_permit: unknown, _lease: unknown, block: Uint8Array, digest: Digest) =>
        disk.set(digest, block) && (() => {}),
      kept: async (_permit: unknown, digest: Digest) => disk.get(digest),
    }
    const cache = new ModuleCache({
      gated,
      executor: { describe: () => ({ name: 'native' }) },
      init: { modules: 4, moduleBytes: 2 ** 30 },
      ledger: () => ledger,
      isRegisteredWith: () => false,
      instrument,
    } as never)
    const prepare = async ([module, task]: [Digest, Uint8Array]): Promise<void> => {
      const permit = { consent, manifest: { module, resources: { memoryBytes: 2 ** 30 } } }
      const { bytes } = await cache.get(permit as never, new AbortController().signal, checkpoints)
      const fresh = instrumentNow(task, { maxMemoryBytes: 2 ** 30, checkpoints, compactFrom: 1 })
      expect(digestOf(bytes)).toBe(digestOf(fresh.bytes))
    }
    await Promise.all([...byDigest].map(prepare))
    return instrument.mock.calls.length
  }
  const [usual, larger] = [buildLargeTask(), buildLargeTask({ min: 400, max: 10_000 })]
  expect(await countPasses('a', usual, buildLargeTask({ max: 1000 }))).toBe(1)
  expect(await countPasses('a', larger)).toBe(1)
  expect(await countPasses('b', larger)).toBe(2)
  expect(await countPasses('b', buildLargeTask({ body: [0x01] }))).toBe(3)
})

/** Creates a cache that is too small for its one module, and whose passes return at once, except that it awaits `convert`. */
function createQuickCache(convert = async (): Promise<void> => {}, images?: object): ModuleCache {
  const task = buildLargeTask()
  const instrument = async (bytes: Uint8Array, { checkpoints }: { checkpoints: boolean }) => {
    if (checkpoints) await convert()
    return { bytes, admission: { entry: 'run' } }
  }
  return new ModuleCache(
    {
      gated: { fetch: async () => task, keep: async () => () => {} },
      executor: { describe: () => ({ name: 'native' }) },
      init: { modules: 4, moduleBytes: 1 },
      ledger: () => null,
      isRegisteredWith: () => false,
      instrument,
    } as never,
    images as never,
  )
}

const { signal } = new AbortController()
const permitFor = (campaign: string): never =>
  ({ consent: 'c', campaign, manifest: { module: 'm', resources: { memoryBytes: 2 ** 25 } } }) as never

// Each letter is a task of the campaign with that letter, and a capital marks a long task.
it.each([
  { tasks: 'Aaa', starts: '---', what: 'no short task after a long one' },
  { tasks: 'AAAAaa', starts: '--+++-', what: 'a series of long tasks, until a short one' },
  { tasks: 'AAAbb', starts: '--+--', what: 'not the campaign after such a series' },
  { tasks: 'ABCD', starts: '--++', what: 'a series of campaigns of long tasks' },
])('CMP-21 starts with checkpoints $what', async ({ tasks, starts }) => {
  const cache = createQuickCache()
  let received = ''
  for (const task of tasks) {
    const [permit, isLong] = [permitFor(task.toLowerCase()), task !== task.toLowerCase()]
    received += (await cache.get(permit, signal)).isProvisional ? '-' : '+'
    if (isLong) await cache.get(permit, signal, true)
    cache.recordTask(permit, isLong)
  }
  expect(received).toBe(starts)
})

it('CMP-21 serves a provisional module that exceeds the cache while its conversion runs, even after long tasks', async () => {
  const converting = Promise.withResolvers<void>()
  const cache = createQuickCache(() => new Promise(() => converting.resolve()))
  const permit = permitFor('a')
  await cache.get(permit, signal)
  void cache.get(permit, signal, true)
  await converting.promise
  cache.recordTask(permit, true)
  cache.recordTask(permit, true)
  const blocked = new Promise((resolve) => setImmediate(resolve, false))
  expect(await Promise.race([cache.get(permit, signal).then((one) => one.isProvisional), blocked])).toBe(true)
})

it('M-35 downloads the shared data while a large module is instrumented, until that fails', async () => {
  const [started, pass] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
  const use = vi.fn(async (_permit: unknown, _signal: AbortSignal) => {})
  const convert = (): Promise<void> => {
    started.resolve()
    return pass.promise
  }
  const loading = createQuickCache(convert, { use }).get(permitFor('a'), signal, true)
  await started.promise
  expect(use.mock.lastCall?.[1].aborted).toBe(false)
  pass.reject(new Error('inadmissible'))
  await expect(loading).rejects.toThrow('inadmissible')
  expect(use.mock.lastCall?.[1].aborted).toBe(true)
})

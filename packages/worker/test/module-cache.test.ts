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
  expect([await hasCheckpoints(cache, true), await hasCheckpoints(cache, false)]).toEqual([true, false])
  const restarted = restart()
  const both = await Promise.all([hasCheckpoints(restarted, true), hasCheckpoints(restarted, false)])
  expect([both, await hasCheckpoints(restart(), false), downloads]).toEqual([[true, false], false, 3])
  disk.clear()
  expect(await hasCheckpoints(restart('browser'), false)).toBe(true)
}, 120_000)

it('M-35 meters a large module once for all memory sizes, for each consent', async () => {
  const [disk, ledger] = [new Map<Digest, Uint8Array>(), openLedger(':memory:')]
  const instrument = vi.fn(async (...args: Parameters<typeof instrumentNow>) => instrumentNow(...args))
  const countPasses = async (consent: string, task: Uint8Array): Promise<number> => {
    const gated = {
      fetch: async () => task,
      keep: async (_permit: unknown, _lease: unknown, block: Uint8Array) =>
        disk.set(digestOf(block), block) && (() => {}),
      kept: async (_permit: unknown, digest: Digest) => disk.get(digest),
    }
    const cache = new ModuleCache({
      gated,
      executor: { describe: () => ({ name: 'native' }) },
      init: { modules: 4, moduleBytes: 2 ** 30 },
      ledger: () => ledger,
      supports: () => false,
      instrument,
    } as never)
    const permit = { consent, manifest: { module: digestOf(task), resources: { memoryBytes: 2 ** 25 } } }
    const { bytes } = await cache.get(permit as never, new AbortController().signal)
    expect(digestOf(bytes)).toBe(digestOf(instrumentNow(task, { maxMemoryBytes: 2 ** 25 }).bytes))
    return instrument.mock.calls.length
  }
  const larger = buildLargeTask({ min: 400, max: 1000 })
  expect([await countPasses('a', buildLargeTask()), await countPasses('a', larger)]).toEqual([1, 1])
  expect([await countPasses('b', larger), await countPasses('b', buildLargeTask({ body: [0x01] }))]).toEqual([
    2, 3,
  ])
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
      supports: () => false,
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

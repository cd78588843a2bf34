import { type Digest, digestOf, silentLogger } from '@askee/core'
import { createMemoryBlockStore } from '@askee/core/testing'
import { instrumentInThread, LARGE_MODULE_BYTES } from '@askee/wasm'
import { expect, it, vi } from 'vitest'
import { meterModule } from '../src/referee/metered-modules.ts'

vi.mock('@askee/wasm', async (original) => ({ ...(await original<object>()), instrumentInThread: vi.fn() }))

/** Returns a referee's storage. Its passes return their own number, so a result shows which pass made it. */
function createStorage(local?: Uint8Array) {
  let passes = 0
  vi.mocked(instrumentInThread).mockImplementation(async () => ({ bytes: Uint8Array.of(++passes) }) as never)
  let index: { key: string; block: Digest }[] = []
  const blocks = createMemoryBlockStore()
  const meteredModules = {
    readIndex: () => index,
    writeIndex: (entries: typeof index) => {
      index = entries
    },
    findLocal: async () => local,
  }
  const meter = async (name: number, memoryBytes = 2 ** 30): Promise<number | undefined> => {
    const module = {
      bytes: new Uint8Array(LARGE_MODULE_BYTES),
      digest: digestOf(Uint8Array.of(name)),
      memoryBytes,
    }
    const { signal } = new AbortController()
    return (await meterModule({ blocks, meteredModules, logger: silentLogger }, module, signal))[0]
  }
  return { blocks, meter }
}

it('M-35 meters a large module once for each memory limit', async () => {
  const { meter } = createStorage()
  const results = [await meter(1), await meter(2), await meter(1, 2 ** 29), await meter(1), await meter(2)]
  expect(results).toEqual([1, 2, 3, 1, 2])
})

it('M-35 meters a module again after its block was evicted', async () => {
  const { blocks, meter } = createStorage()
  await meter(1)
  await blocks.removeAllBut(() => [])
  expect([await meter(1), await meter(1)]).toEqual([2, 2])
})

it('M-35 returns the metered module although it cannot be stored', async () => {
  const { blocks, meter } = createStorage()
  vi.spyOn(blocks, 'put').mockRejectedValue(new Error('full'))
  expect(await meter(1)).toBe(1)
})

it('M-35 takes the module that a local run has metered', async () => {
  expect(await createStorage(Uint8Array.of(77)).meter(1)).toBe(77)
})

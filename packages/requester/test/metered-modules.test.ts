import { type Digest, digestOf, silentLogger } from '@askee/core'
import { createMemoryBlockStore } from '@askee/core/testing'
import { instrument, instrumentInThread } from '@askee/wasm'
import { buildLargeTask } from '@askee/wasm/testing'
import { expect, it, vi } from 'vitest'
import { meterModule } from '../src/referee/metered-modules.ts'

vi.mock('@askee/wasm', async (original) => ({ ...(await original<object>()), instrumentInThread: vi.fn() }))

/** Returns a referee's storage. Its `meter` checks the metered module, and returns the number of passes so far. */
function createStorage(local?: Uint8Array) {
  let passes = 0
  vi.mocked(instrumentInThread).mockImplementation(async (bytes, options) => {
    passes++
    return instrument(bytes, options)
  })
  let index: { key: string; block: Digest }[] = []
  const blocks = createMemoryBlockStore()
  const meteredModules = {
    readIndex: () => index,
    writeIndex: (entries: typeof index) => {
      index = entries
    },
    findLocal: async () => local,
  }
  const meter = async (bytes: Uint8Array, memoryBytes = 2 ** 30): Promise<number> => {
    const { signal } = new AbortController()
    const components = { blocks, meteredModules, logger: silentLogger }
    const metered = await meterModule(components, { bytes, memoryBytes }, signal)
    expect(digestOf(metered)).toBe(digestOf(instrument(bytes, { maxMemoryBytes: memoryBytes }).bytes))
    return passes
  }
  return { blocks, meter }
}

const task = buildLargeTask()

it('M-35 meters a large module once for all memory sizes', async () => {
  const { meter } = createStorage()
  const [larger, other] = [buildLargeTask({ min: 400, max: 1000 }), buildLargeTask({ body: [0x01] })]
  const passes = [await meter(task), await meter(other), await meter(larger), await meter(larger, 2 ** 25)]
  expect(passes).toEqual([1, 2, 2, 2])
})

it('M-35 meters a module again after its block was evicted', async () => {
  const { blocks, meter } = createStorage()
  await meter(task)
  await blocks.removeAllBut(() => [])
  expect([await meter(task), await meter(task)]).toEqual([2, 2])
})

it('M-35 returns the metered module although it cannot be stored', async () => {
  const { blocks, meter } = createStorage()
  vi.spyOn(blocks, 'put').mockRejectedValue(new Error('full'))
  expect(await meter(task)).toBe(1)
})

it('M-35 takes the module that a local run has metered', async () => {
  expect(await createStorage(instrument(task).bytes).meter(task)).toBe(0)
})

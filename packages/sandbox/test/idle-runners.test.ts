import { VirtualTime } from '@askee/core/testing'
import { MINUTE, SECOND } from '@askee/core/units'
import { LARGE_MODULE_BYTES } from '@askee/wasm'
import { expect, it, vi } from 'vitest'
import type { ReusableProcess } from '../src/task-process.ts'
import { createWarmRunnerPool } from '../src/warm-runners.ts'

/** Returns a pool with one runner that has just finished a task. */
async function finishTask(moduleBytes: number) {
  const time = new VirtualTime()
  const machine = { isMemoryShort: false }
  const pool = createWarmRunnerPool(time, () => machine.isMemoryShort)
  const kill = vi.fn(async () => {})
  const listen = vi.fn<ReusableProcess['listen']>()
  const process = { kill, listen, usageAfterResult: async () => null } as unknown as ReusableProcess
  const limits = { fuel: 1n, memoryBytes: 2 ** 20 } as never
  const key = { series: 's', module: new Uint8Array(moduleBytes), limits, policy: '' }
  const task = pool.serve(process, key)
  task.listen({ onFrame: () => {}, onFault: () => {} })
  listen.mock.lastCall?.[0].onFrame({ name: 'result', payload: new Uint8Array() } as never)
  await task.kill()
  return { time, machine, pool, kill, key }
}

it.each([
  ['a small module', 1, SECOND],
  ['a large module', LARGE_MODULE_BYTES, 5 * MINUTE],
])('M-35 ends the idle runner of %s on time', async (_, moduleBytes, idle) => {
  const { time, kill } = await finishTask(moduleBytes)
  await time.advance(idle - 1)
  expect(kill).not.toHaveBeenCalled()
  await time.advance(MINUTE)
  expect(kill).toHaveBeenCalledOnce()
})

it('M-35 ends an idle runner when memory gets short', async () => {
  const { time, machine, kill } = await finishTask(LARGE_MODULE_BYTES)
  machine.isMemoryShort = true
  await time.advance(5 * SECOND)
  expect(kill).toHaveBeenCalledOnce()
})

it('M-35 leaves a reused runner to its task when memory gets short', async () => {
  const { time, machine, pool, kill, key } = await finishTask(LARGE_MODULE_BYTES)
  expect(pool.next(key)).toBeDefined()
  machine.isMemoryShort = true
  pool.endUnused()
  await time.advance(10 * MINUTE)
  expect(kill).not.toHaveBeenCalled()
})

it('M-35 ends an idle runner on request', async () => {
  const { pool, kill } = await finishTask(LARGE_MODULE_BYTES)
  pool.endUnused()
  expect(kill).toHaveBeenCalledOnce()
})

import { releaseIdleMemory } from '@askee/profile'
import { expect, it, onTestFinished, vi } from 'vitest'
import { followAgentLoad } from '../src/garbage-collection.ts'

vi.mock('@askee/profile', () => ({ releaseIdleMemory: vi.fn() }))

it('M-13 frees a module that an idle agent drops after its compaction, and then stops collecting', async () => {
  onTestFinished(() => void vi.restoreAllMocks())
  vi.spyOn(process, 'cpuUsage').mockReturnValue({ user: 0, system: 0 })
  const interval = vi.spyOn(globalThis, 'setInterval').mockReturnValueOnce({ unref() {} } as never)
  followAgentLoad({ mesh: { onPeer() {} }, requester: { onEvent() {} } } as never)
  const check = interval.mock.calls[0]![0]
  const idleForAMinute = async (): Promise<void> => {
    for (let count = 0; count < 6; count++) await check()
  }
  const cache = [new Uint8Array(32 * 2 ** 20)]
  const module = new WeakRef(cache[0]!)
  await check()

  cache.length = 0
  await idleForAMinute()
  expect(module.deref()?.byteLength).toBeUndefined()

  await idleForAMinute()
  expect(releaseIdleMemory).toHaveBeenCalledTimes(2)
})

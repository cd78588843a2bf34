import { execFileSync } from 'node:child_process'
import { releaseIdleMemory } from '@askee/idle/profile'
import { expect, it, onTestFinished, vi } from 'vitest'
import { followAgentLoad } from '../src/garbage-collection.ts'

vi.mock('@askee/idle/profile', () => ({ releaseIdleMemory: vi.fn() }))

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

it('M-24 lets the young generation grow for a crowd, but not to the maximum of V8', () => {
  const script = `import { getHeapSpaceStatistics } from 'node:v8'
    import { followAgentLoad, tuneGarbageCollection } from ${JSON.stringify(new URL('../src/garbage-collection.ts', import.meta.url))}
    tuneGarbageCollection()
    const mesh = { peers: () => Array(1000), onPeer: (handler) => (setImmediate(handler), () => {}) }
    followAgentLoad({ mesh, requester: { onEvent() {} } })
    const survivors = []
    let peak = 0
    for (let turn = 0; turn < 3000; turn++) {
      survivors[turn % 500] = new Array(10_000).fill(turn)
      await new Promise(setImmediate)
      peak = Math.max(peak, getHeapSpaceStatistics().find((space) => space.space_name === 'new_space').space_size)
    }
    process.stdout.write(String(peak))`
  // V8 exceeds the size for as long as it marks the old generation, which depends on the computer's load.
  const args = ['--no-incremental-marking', '--input-type=module', '-e', script]
  const mebibytes = Number(execFileSync(process.execPath, args)) / 2 ** 20
  expect(mebibytes).toBeGreaterThanOrEqual(16)
  expect(mebibytes).toBeLessThanOrEqual(32)
})

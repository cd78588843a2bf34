import { systemTimers } from '@askee/core'
import { VirtualTime } from '@askee/core/testing'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'

beforeEach(() => {
  vi.useFakeTimers()
})
afterEach(() => {
  vi.useRealTimers()
})

describe('system timers', () => {
  it('GOV-6 M-7 runs all one-second intervals in a single wake-up', () => {
    const start = Date.now()
    const calls: number[] = []
    const record = (): void => void calls.push(Date.now() - start)
    const cancelFirst = systemTimers.every(1000, record)
    vi.advanceTimersByTime(300)
    const cancelSecond = systemTimers.every(1000, record)
    vi.advanceTimersByTime(1000)
    cancelFirst()
    cancelSecond()
    expect(calls).toEqual([1000, 1000])
    expect(vi.getTimerCount()).toBe(0)
  })

  it('GOV-6 defers an interval created by a callback to the next tick', () => {
    let calls = 0
    const restart = (): void => {
      cancel()
      // The bound keeps the test from looping forever if the new interval runs in the same tick.
      if (++calls < 5) cancel = systemTimers.every(1000, restart)
    }
    let cancel = systemTimers.every(1000, restart)
    vi.advanceTimersByTime(1000)
    cancel()
    expect(calls).toBe(1)
  })
})

describe.each([
  ['system timers', systemTimers],
  ['virtual time', new VirtualTime()],
])('sleep of %s', (_, timers) => {
  const reason = new Error('the agent stops')

  it("rejects with the signal's reason when it is aborted", async () => {
    const controller = new AbortController()
    const sleeping = timers.sleep(60_000, controller.signal)
    controller.abort(reason)
    await expect(sleeping).rejects.toBe(reason)
  })

  it('rejects at once if the signal is already aborted', async () => {
    await expect(timers.sleep(60_000, AbortSignal.abort(reason))).rejects.toBe(reason)
  })
})

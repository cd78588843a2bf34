import { systemTimers } from '@askee/core'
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

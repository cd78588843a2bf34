import { setTimeout as sleep } from 'node:timers/promises'
import type { Clock, Timers } from '@askee/core'

/** The most that one gap between two clock readings counts, in milliseconds. */
const MAX_STEP = 25
const MAX_DELAY = 2 ** 31 - 1

let lastReading = performance.now()
let stalled = 0

/** Returns the milliseconds for which this process has been blocked or not scheduled. */
function stalledTime(): number {
  const now = performance.now()
  stalled += Math.max(0, now - lastReading - MAX_STEP)
  lastReading = now
  return stalled
}
setInterval(stalledTime, 10).unref()

/**
 * Real time that stands still while this process stalls, so that a busy machine triggers no timeouts. It is for tests
 * that wait for real I/O and therefore cannot use `VirtualTime`.
 */
export function createStallFreeTime(): Clock & Timers {
  const before = stalledTime()
  const monotonic = () => before - stalledTime() + performance.now()
  const after: Timers['after'] = (delay, callback) => {
    const due = monotonic() + delay
    const wait = () => setTimeout(check, Math.min(MAX_DELAY, Math.max(0, due - monotonic())))
    const check = () => {
      if (due - monotonic() > 1) timer = wait()
      else callback()
    }
    let timer = wait()
    return () => clearTimeout(timer)
  }
  return {
    now: () => Math.round(before - stalledTime()) + Date.now(),
    monotonic,
    after,
    every(period, callback) {
      const tick = () => {
        cancel = after(period, tick)
        callback()
      }
      let cancel = after(period, tick)
      return () => cancel()
    },
    async sleep(delay, signal) {
      const due = monotonic() + delay
      do await sleep(Math.max(0, due - monotonic()), undefined, signal && { signal })
      while (due - monotonic() > 1)
    },
  }
}

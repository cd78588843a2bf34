import { setTimeout as sleep } from 'node:timers/promises'
import type { Clock, Timers } from '@askee/core'

/** The clock advances by at most this many milliseconds between two readings, however long the process stalled. */
const MAX_STEP = 25
const MAX_DELAY = 2 ** 31 - 1

let lastReading = performance.now()
let elapsed = lastReading

function monotonic(): number {
  const reading = performance.now()
  elapsed += Math.max(0, Math.min(MAX_STEP, reading - lastReading))
  lastReading = reading
  return elapsed
}
setInterval(monotonic, 10).unref()

/**
 * Creates a clock and timers that follow real time but pause while this process stalls, so that a busy machine triggers no
 * timeouts. Use them in tests that wait for real I/O and therefore cannot use `VirtualTime`.
 */
export function createStallFreeTime(): Clock & Timers {
  const origin = Date.now() - monotonic()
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
    now: () => Math.round(origin + monotonic()),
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

import { randomBytes, randomInt } from 'node:crypto'
import { setTimeout as sleepFor } from 'node:timers/promises'
import type { Clock } from '../ports/clock.ts'
import type { Random } from '../ports/random.ts'
import type { Timers } from '../ports/timers.ts'
import { SECOND } from '../units.ts'

/** The system's wall clock and monotonic clock. */
export const systemClock: Clock = {
  now: () => Date.now(),
  monotonic: () => performance.now(),
}

/** Cryptographically secure randomness from the operating system. */
export const systemRandom: Random = {
  bytes: (length) => new Uint8Array(randomBytes(length)),
  below: (bound) => randomInt(bound),
}

interface Repeated {
  readonly seconds: number
  readonly callback: () => void
  left: number
}

/** Timers with whole-second periods. They share one interval, so that an idle process wakes only once per second. */
const repeated = new Set<Repeated>()
let ticking: NodeJS.Timeout | undefined

function tick(): void {
  // Iterate over a copy: a timer added by a callback first runs at the next tick, and a cancelled one does not run.
  for (const one of [...repeated]) {
    if (!repeated.has(one) || --one.left > 0) continue
    one.left = one.seconds
    one.callback()
  }
}

function repeatTogether(seconds: number, callback: () => void): () => void {
  const one = { seconds, callback, left: seconds }
  repeated.add(one)
  ticking ??= setInterval(tick, SECOND)
  return () => {
    repeated.delete(one)
    if (repeated.size > 0) return
    clearInterval(ticking)
    ticking = undefined
  }
}

/** Timers on the Node event loop. `every` may run its callback for the first time up to a second early. */
export const systemTimers: Timers = {
  after(delay, callback) {
    const handle = setTimeout(callback, delay)
    return () => clearTimeout(handle)
  },
  every(period, callback) {
    if (period % SECOND === 0) return repeatTogether(period / SECOND, callback)
    const handle = setInterval(callback, period)
    return () => clearInterval(handle)
  },
  async sleep(delay, signal) {
    // Node rejects with its own `AbortError`, which hides the signal's reason.
    await sleepFor(delay, undefined, { signal }).catch((error: unknown) => {
      throw signal?.aborted ? signal.reason : error
    })
  },
}

import { AskeeError } from '../errors.ts'
import type { Milliseconds } from '../ids.ts'
import type { Clock } from '../ports/clock.ts'
import type { Random } from '../ports/random.ts'
import type { Timers } from '../ports/timers.ts'
import { HOUR } from '../units.ts'
import { TimerHeap } from './timer-heap.ts'

/** Implements `every` and `sleep` with `after`. */
export abstract class BaseTimers implements Timers {
  abstract after(delay: Milliseconds, callback: () => void): () => void

  every(period: Milliseconds, callback: () => void): () => void {
    const tick = (): void => {
      cancel = this.after(period, tick)
      callback()
    }
    let cancel = this.after(period, tick)
    return () => cancel()
  }

  sleep(delay: Milliseconds, signal?: AbortSignal): Promise<void> {
    return new Promise((resolve, reject) => {
      signal?.throwIfAborted()
      const onAbort = (): void => {
        cancel()
        reject(signal?.reason)
      }
      const cancel = this.after(delay, () => {
        signal?.removeEventListener('abort', onAbort)
        resolve()
      })
      signal?.addEventListener('abort', onAbort, { once: true })
    })
  }
}

/** A clock and timers that advance only on `advance`, `until` and `run`, for tests and simulation. */
export class VirtualTime extends BaseTimers implements Clock {
  #now: number
  readonly #timers = new TimerHeap()

  constructor(start = 1_700_000_000_000) {
    super()
    this.#now = start
  }

  now(): number {
    return this.#now
  }

  monotonic(): number {
    return this.#now
  }

  after(delay: Milliseconds, callback: () => void): () => void {
    return this.#timers.add(this.#now + Math.max(0, delay), callback)
  }

  /**
   * Runs every callback due within `span`, in order of time, letting promises settle between them.
   * @param isDone checked between callbacks; time stops as soon as it holds
   * @returns whether `isDone` held
   */
  async advance(span: Milliseconds, isDone?: () => boolean): Promise<boolean> {
    const end = this.#now + span
    for (;;) {
      await new Promise<void>((resolve) => setImmediate(resolve))
      if (isDone?.()) return true
      const timer = this.#timers.takeDue(end)
      if (timer === undefined) break
      this.#now = timer.at
      timer.callback()
    }
    this.#now = Math.max(this.#now, end)
    return false
  }

  /** Advances until `condition` holds. @throws AskeeError `time/timeout` */
  async until(condition: () => boolean, timeout: Milliseconds = HOUR): Promise<void> {
    if (await this.advance(timeout, condition)) return
    throw new AskeeError('time/timeout', `still false after ${timeout} ms of virtual time: ${condition}`)
  }

  /** Advances until `promise` settles, and returns its result. @throws AskeeError `time/timeout` */
  async run<T>(promise: Promise<T>, timeout: Milliseconds = HOUR): Promise<T> {
    let isSettled = false
    const settle = (): void => {
      isSettled = true
    }
    promise.then(settle, settle)
    await this.until(() => isSettled, timeout)
    return promise
  }
}

/** Creates a reproducible random source (SplitMix32). Never use it for keys. */
export function seededRandom(seed: number): Random {
  let state = seed >>> 0
  const next = (): number => {
    state = (state + 0x9e3779b9) >>> 0
    let z = state
    z = Math.imul(z ^ (z >>> 16), 0x85ebca6b)
    z = Math.imul(z ^ (z >>> 13), 0xc2b2ae35)
    return (z ^ (z >>> 16)) >>> 0
  }
  return {
    bytes: (length) => Uint8Array.from({ length }, () => next() & 0xff),
    below: (bound) => Math.floor((next() / 0x1_0000_0000) * bound),
  }
}

import type { Clock, Milliseconds } from '@askee/core'
import { MIN_RATE_WINDOW, RATE_HALF_WINDOW } from '../timing.ts'

/** Measures a rate per second, averaged over the last 5 to 10 seconds. */
export class RateMeter {
  readonly #clock: Clock
  #begun: Milliseconds
  #sum = 0
  #before = { span: 0, sum: 0 }

  constructor(clock: Clock) {
    this.#clock = clock
    this.#begun = clock.monotonic()
  }

  add(amount: number): void {
    this.#rotate()
    this.#sum += amount
  }

  get perSecond(): number {
    const elapsed = this.#rotate()
    const { span, sum } = this.#before
    return (1000 * (sum + this.#sum)) / Math.max(MIN_RATE_WINDOW, span + elapsed)
  }

  /** Starts a new measuring interval if the current one has lasted half of the window. Returns the current interval's age. */
  #rotate(): Milliseconds {
    const now = this.#clock.monotonic()
    const elapsed = now - this.#begun
    if (elapsed < RATE_HALF_WINDOW) return elapsed
    this.#before = { span: elapsed, sum: this.#sum }
    this.#begun = now
    this.#sum = 0
    return 0
  }
}

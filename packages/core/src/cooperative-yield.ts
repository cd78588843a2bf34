import type { Milliseconds } from './ids.ts'
import type { Clock } from './ports/clock.ts'
import type { Timers } from './ports/timers.ts'

/** How long work may block the event loop. It is short enough not to delay pending requests noticeably. */
const TIME_SLICE_MS: Milliseconds = 10

/** Lets long-running work yield to the event loop at regular intervals. */
export class CooperativeYield {
  readonly #clock: Clock
  readonly #timers: Timers
  #sliceStart: Milliseconds

  constructor({ clock, timers }: { readonly clock: Clock; readonly timers: Timers }) {
    this.#clock = clock
    this.#timers = timers
    this.#sliceStart = clock.monotonic()
  }

  /** Whether the current time slice is used up. */
  get isOver(): boolean {
    return this.#clock.monotonic() - this.#sliceStart >= TIME_SLICE_MS
  }

  /** Yields to the event loop if the time slice is used up, and otherwise resolves immediately. */
  async pause(): Promise<void> {
    if (!this.isOver) return
    await this.#timers.sleep(0)
    this.#sliceStart = this.#clock.monotonic()
  }
}

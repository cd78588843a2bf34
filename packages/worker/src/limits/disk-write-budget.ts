import type { Clock, Milliseconds } from '@askee/core'
import { DAY } from '@askee/core/units'

/** How far writes may run ahead of the budget before they delay the checkpoints of other tasks. */
const BURST_BYTES = 1e9

/** Spaces out the regular checkpoints of all tasks, so that they do not wear out the volunteer's SSD. */
export class DiskWriteBudget {
  readonly #clock: Clock
  readonly #bytesPerMs: number
  /** The monotonic time at which the budget will have covered all writes so far. */
  #coveredAt = Number.NEGATIVE_INFINITY

  constructor(clock: Clock, bytesPerDay: number) {
    this.#clock = clock
    this.#bytesPerMs = bytesPerDay / DAY
  }

  /** Counts a write. The save of a stopped task is never refused, so later checkpoints make up for it. */
  spend(bytes: number): void {
    this.#coveredAt = Math.max(this.#coveredAt, this.#clock.monotonic()) + bytes / this.#bytesPerMs
  }

  /**
   * The minimum time until a task's next regular checkpoint.
   * @param bytes what its last checkpoint wrote
   * @param tasks how many tasks share the budget
   */
  delay(bytes: number, tasks: number): Milliseconds {
    const overdraft = this.#coveredAt - this.#clock.monotonic() - BURST_BYTES / this.#bytesPerMs
    return Math.max((bytes * tasks) / this.#bytesPerMs, overdraft)
  }
}

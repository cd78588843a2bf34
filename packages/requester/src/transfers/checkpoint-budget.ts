import type { BlockProgress, Clock, Milliseconds } from '@askee/core'
import { MINUTE, SECOND } from '@askee/core/units'

/** An upload this short is always worth it. A rate is also measured for this long. */
const MIN_ALLOWANCE: Milliseconds = 3 * SECOND
/** Most checkpoints are never used, so the line may be busy for only this share of the CPU time that one saves. */
const SHARE_OF_SAVED_TIME = 1 / 10
/** A stopping volunteer waits this long for its last checkpoint, which is certain to be used. */
const HANDOVER_ALLOWANCE: Milliseconds = MINUTE
/** A longer wait for a piece is an outage or a pause, and says nothing about the line's rate. */
const MAX_PIECE_TIME: Milliseconds = 20 * SECOND

/** Decides whether the upload of a checkpoint is worth the time of its volunteer's line. */
export class CheckpointBudget {
  readonly #clock: Clock
  readonly #allowance: Milliseconds
  readonly #previousRate: number | undefined
  #bytes = 0
  #time: Milliseconds = 0
  #lastPieceAt: Milliseconds

  /**
   * @param savedTime the CPU time since the task's stored checkpoint
   * @param previousRate the `bytesPerMs` of the volunteer's last upload
   */
  constructor(clock: Clock, savedTime: Milliseconds, isHandover: boolean, previousRate: number | undefined) {
    this.#clock = clock
    this.#allowance = isHandover
      ? HANDOVER_ALLOWANCE
      : Math.max(MIN_ALLOWANCE, SHARE_OF_SAVED_TIME * savedTime)
    this.#previousRate = previousRate
    this.#lastPieceAt = clock.monotonic()
  }

  get bytesPerMs(): number | undefined {
    return this.#time >= MIN_ALLOWANCE ? this.#bytes / this.#time : this.#previousRate
  }

  record({ added }: BlockProgress): void {
    const now = this.#clock.monotonic()
    if (added > 0 && now - this.#lastPieceAt <= MAX_PIECE_TIME) this.#time += now - this.#lastPieceAt
    this.#bytes += added
    this.#lastPieceAt = now
  }

  /** Whether the rest of an upload of this size is worth it. Time that is already spent does not count. */
  allows(totalBytes: number): boolean {
    return totalBytes - this.#bytes <= this.#allowance * (this.bytesPerMs ?? Number.POSITIVE_INFINITY)
  }
}

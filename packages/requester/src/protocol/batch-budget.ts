import { BATCH_PAYLOAD_BYTES } from '@askee/compute-protocol/names'
import type { Milliseconds } from '@askee/core'
import { KIB } from '@askee/core/units'

const MIN_BYTES = 32 * KIB
/** How long one batch may occupy a line. Heartbeats wait behind it. */
const TARGET_TIME: Milliseconds = 250

/** Limits the inline inputs or outputs in one message to what one direction of a node's line carries quickly. */
export class BatchBudget {
  #bytes = 2 * MIN_BYTES

  get bytes(): number {
    return this.#bytes
  }

  /** @param time how much longer than an empty message this one took */
  record(bytes: number, time: Milliseconds): void {
    if (bytes < this.#bytes / 4) return
    const fitting = (bytes * TARGET_TIME) / Math.max(1, time)
    this.#bytes = Math.max(MIN_BYTES, Math.min(BATCH_PAYLOAD_BYTES, 2 * this.#bytes, fitting))
  }
}

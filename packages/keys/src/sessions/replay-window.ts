import { AskeeError } from '@askee/core'

/**
 * A sliding anti-replay window, after RFC 4303, 3.4.3. It accepts each sequence number once and rejects numbers that are older
 * than the window. A size of 0 enforces strict order.
 */
export class ReplayWindow {
  readonly #size: number
  readonly #seen: Uint8Array
  #top = 0

  /** @param size how far a message may lag behind the newest; at most 65,536 */
  constructor(size: number) {
    this.#size = size
    this.#seen = new Uint8Array(size + 1)
  }

  get top(): number {
    return this.#top
  }

  /** Marks a sequence number as received. Throws `session/replay` or `session/reordered`. */
  claim(seq: number): void {
    if (seq < 1) throw new AskeeError('session/reordered', 'sequences begin with 1')
    const slots = this.#size + 1
    if (seq > this.#top) {
      if (seq - this.#top >= slots) this.#seen.fill(0)
      else for (let passed = this.#top + 1; passed < seq; passed++) this.#seen[passed % slots] = 0
      this.#top = seq
    } else if (seq < this.#top - this.#size) {
      throw new AskeeError('session/reordered', `message ${seq} comes after ${this.#top}; send it again`)
    } else if (seq === this.#top || this.#seen[seq % slots] === 1) {
      throw new AskeeError('session/replay', `message ${seq} of this session was already received`)
    }
    this.#seen[seq % slots] = 1
  }
}

/**
 * A queue that sends items to one peer, one batch at a time. Items that arrive while a batch is being sent form the next batch.
 * Batches therefore grow with the load, and an idle queue sends an item at once.
 */
export class BatchQueue<T> {
  readonly #send: (batch: T[]) => Promise<void>
  readonly #take: (queue: readonly T[]) => number
  #queue: T[] = []
  #running = false

  /**
   * @param take returns the most items that go into the next batch, at least 1
   * @param send sends one batch; must never reject
   */
  constructor(take: (queue: readonly T[]) => number, send: (batch: T[]) => Promise<void>) {
    this.#take = take
    this.#send = send
  }

  push(item: T): void {
    this.#queue.push(item)
    if (this.#running) return
    this.#running = true
    // Items pushed in the same tick share a batch.
    queueMicrotask(() => void this.#drain())
  }

  async #drain(): Promise<void> {
    try {
      while (this.#queue.length > 0) await this.#send(this.#queue.splice(0, this.#take(this.#queue)))
    } finally {
      this.#running = false
    }
  }
}

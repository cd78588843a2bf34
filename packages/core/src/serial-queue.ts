/** Runs operations one at a time, in order. A failure rejects only its own promise. */
export class SerialQueue {
  #last: Promise<unknown> = Promise.resolve()

  run<T>(operation: () => T | Promise<T>): Promise<T> {
    const result = this.#last.then(operation)
    this.#last = result.catch(() => undefined)
    return result
  }

  /** Resolves when the operations queued so far have ended. Never rejects. */
  settled(): Promise<unknown> {
    return this.#last
  }
}

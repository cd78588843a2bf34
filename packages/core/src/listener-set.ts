/** The listeners of one event. They are called in the order in which they were added. */
export class ListenerSet<Args extends unknown[]> {
  readonly #listeners = new Set<(...args: Args) => void>()
  readonly #onError: ((error: unknown) => void) | undefined

  /** @param onError receives what a listener throws, and the other listeners still run. Without it, `emit` throws at once */
  constructor(onError?: (error: unknown) => void) {
    this.#onError = onError
  }

  /** Adds a listener and returns a function that removes it. `add` is bound, so it can be passed as a callback. */
  readonly add = (listener: (...args: Args) => void): (() => void) => {
    this.#listeners.add(listener)
    return () => void this.#listeners.delete(listener)
  }

  emit(...args: Args): void {
    for (const listener of this.#listeners) {
      try {
        listener(...args)
      } catch (error) {
        if (this.#onError === undefined) throw error
        this.#onError(error)
      }
    }
  }
}

import { errorText, type Logger } from '@askee/core'

/** A set of listeners. One that throws does not affect the others. */
export class ListenerSet<T> {
  readonly #logger: Logger
  readonly #all = new Set<(event: T) => void>()

  constructor(logger: Logger) {
    this.#logger = logger
  }

  /** Returns a function that removes the listener. */
  add(listener: (event: T) => void): () => void {
    this.#all.add(listener)
    return () => this.#all.delete(listener)
  }

  emit(event: T): void {
    for (const listener of this.#all) {
      try {
        listener(event)
      } catch (error) {
        this.#logger.error({ error: errorText(error) }, 'a listener of consents failed')
      }
    }
  }
}

/** Races concurrent downloads of the same block from different peers. All callers get the bytes of the fastest download. */
export class BlockDownloadRacer<T = Uint8Array> {
  readonly #waiting = new Map<string, Set<(bytes: T) => void>>()

  /**
   * Returns the bytes from `fetch` or from a concurrent call with the same name, whichever finishes first.
   * @param fetch downloads from one peer and is aborted if another is faster; if it fails, this call fails
   */
  async first(name: string, signal: AbortSignal, fetch: (signal: AbortSignal) => Promise<T>): Promise<T> {
    const waiting = this.#waiting.get(name) ?? new Set()
    this.#waiting.set(name, waiting)
    const { promise, resolve } = Promise.withResolvers<T>()
    waiting.add(resolve)
    const over = new AbortController()
    try {
      const bytes = await Promise.race([promise, fetch(AbortSignal.any([signal, over.signal]))])
      for (const notify of waiting) notify(bytes)
      return bytes
    } finally {
      over.abort()
      waiting.delete(resolve)
      if (waiting.size === 0) this.#waiting.delete(name)
    }
  }
}

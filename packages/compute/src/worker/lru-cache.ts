interface Entry<T> {
  readonly value: Promise<T>
  /** Aborts the load. */
  readonly making: AbortController
  isMade: boolean
  /** Number of callers waiting for the load. */
  wishes: number
  weight: number
}

/**
 * An LRU cache for values that load asynchronously, bounded by count and total weight. Concurrent callers share one
 * load, which is aborted when all of them have aborted. Failures are not cached.
 */
export class LruCache<K, T> {
  readonly #capacity: number
  readonly #maxWeight: number
  readonly #weigh: (value: T) => number
  readonly #entries = new Map<K, Entry<T>>()
  #weight = 0

  constructor(
    limits: { readonly capacity: number; readonly maxWeight: number },
    weigh: (value: T) => number,
  ) {
    this.#capacity = limits.capacity
    this.#maxWeight = limits.maxWeight
    this.#weigh = weigh
  }

  /** The total weight of the cached values. */
  get weight(): number {
    return this.#weight
  }

  /**
   * Returns the cached value, loading it if needed.
   * @param signal aborts this call: at once if other callers are waiting, otherwise once the load has stopped
   * @param make loads the value; its signal aborts when no caller is waiting
   * @throws the signal's reason, or whatever `make` throws
   */
  async get(key: K, signal: AbortSignal, make: (signal: AbortSignal) => Promise<T>): Promise<T> {
    signal.throwIfAborted()
    const held = this.#entries.get(key) ?? this.#made(key, make)
    this.#entries.delete(key)
    this.#entries.set(key, held)
    this.#makeRoom()
    if (held.isMade) return held.value
    const { promise: left, reject } = Promise.withResolvers<never>()
    const leave = (): void => {
      if (held.isMade) return
      if (--held.wishes > 0) {
        reject(signal.reason)
        return
      }
      // Later callers must not join a load that is being aborted.
      if (this.#entries.get(key) === held) this.#entries.delete(key)
      held.making.abort(signal.reason)
    }
    held.wishes++
    signal.addEventListener('abort', leave, { once: true })
    try {
      return await Promise.race([held.value, left])
    } finally {
      signal.removeEventListener('abort', leave)
    }
  }

  /** Empties the cache. Pending loads still complete for their callers. */
  clear(): void {
    this.#entries.clear()
    this.#weight = 0
  }

  #made(key: K, make: (signal: AbortSignal) => Promise<T>): Entry<T> {
    const making = new AbortController()
    const entry: Entry<T> = { value: make(making.signal), making, isMade: false, wishes: 0, weight: 0 }
    entry.value.then(
      (value) => {
        entry.isMade = true
        if (this.#entries.get(key) !== entry) return
        entry.weight = this.#weigh(value)
        this.#weight += entry.weight
        this.#makeRoom()
      },
      () => {
        if (this.#entries.get(key) === entry) this.#entries.delete(key)
      },
    )
    return entry
  }

  #makeRoom(): void {
    for (const [key, { weight }] of this.#entries) {
      if (this.#entries.size <= this.#capacity && this.#weight <= this.#maxWeight) return
      this.#entries.delete(key)
      this.#weight -= weight
    }
  }
}

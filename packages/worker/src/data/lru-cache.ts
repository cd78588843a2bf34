interface Entry<T> {
  readonly value: Promise<T>
  readonly loading: AbortController
  isLoaded: boolean
  /** Number of callers waiting for the load. */
  waiters: number
  weight: number
}

/**
 * An LRU cache for values that load asynchronously, bounded by count and total weight. Concurrent callers share one
 * load, which is aborted when all of them have aborted. Failures are not cached. Core's `BoundedMap` does not
 * fit, because an entry's weight is known only after it has loaded.
 */
export class LruCache<K, T> {
  readonly #limits: { readonly capacity: number; readonly maxWeight: number }
  readonly #weigh: (value: T) => number
  readonly #entries = new Map<K, Entry<T>>()
  #weight = 0

  constructor(limits: { capacity: number; maxWeight: number }, weigh: (value: T) => number) {
    this.#limits = limits
    this.#weigh = weigh
  }

  get weight(): number {
    return this.#weight
  }

  /**
   * Returns the cached value, loading it if needed.
   * @param signal aborts this call: at once if other callers are waiting, otherwise once the load has stopped
   * @param load loads the value; its signal aborts when no caller is waiting
   * @throws the signal's reason, or whatever `load` throws
   */
  async get(key: K, signal: AbortSignal, load: (signal: AbortSignal) => Promise<T>): Promise<T> {
    signal.throwIfAborted()
    const entry = this.#entries.get(key) ?? this.#load(key, load)
    this.#entries.delete(key)
    this.#entries.set(key, entry)
    this.#evict()
    if (entry.isLoaded) return entry.value
    const { promise: left, reject } = Promise.withResolvers<never>()
    const leave = (): void => {
      if (entry.isLoaded) return
      if (--entry.waiters > 0) {
        reject(signal.reason)
        return
      }
      // Later callers must not join a load that is being aborted.
      if (this.#entries.get(key) === entry) this.#entries.delete(key)
      entry.loading.abort(signal.reason)
    }
    entry.waiters++
    signal.addEventListener('abort', leave, { once: true })
    try {
      return await Promise.race([entry.value, left])
    } finally {
      signal.removeEventListener('abort', leave)
    }
  }

  /** Empties the cache. Pending loads still complete for their callers. */
  clear(): void {
    this.#entries.clear()
    this.#weight = 0
  }

  #load(key: K, load: (signal: AbortSignal) => Promise<T>): Entry<T> {
    const loading = new AbortController()
    const entry: Entry<T> = { value: load(loading.signal), loading, isLoaded: false, waiters: 0, weight: 0 }
    entry.value.then(
      (value) => {
        entry.isLoaded = true
        if (this.#entries.get(key) !== entry) return
        entry.weight = this.#weigh(value)
        this.#weight += entry.weight
        this.#evict()
      },
      () => {
        if (this.#entries.get(key) === entry) this.#entries.delete(key)
      },
    )
    return entry
  }

  #evict(): void {
    for (const [key, { weight }] of this.#entries) {
      if (this.#entries.size <= this.#limits.capacity && this.#weight <= this.#limits.maxWeight) return
      this.#entries.delete(key)
      this.#weight -= weight
    }
  }
}

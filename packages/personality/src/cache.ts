import { BoundedMap, type Clock, type Milliseconds } from '@askee/core'
import { HOUR } from '@askee/core/units'

/** Capacity and entry lifetime of the cache's two in-memory levels. All other entries are cold and read from disk. */
const HOT = { entries: 100, lifetime: HOUR } as const
const WARM = { entries: 1000, lifetime: 24 * HOUR } as const

interface Entry<V> {
  readonly value: V
  readonly used: Milliseconds
}

export interface CacheStats {
  readonly hot: number
  readonly warm: number
  readonly cold: number
}

/** A read-through LRU cache with two levels, hot and warm. A hit promotes an entry to the hot level. */
export class TieredCache<K, V> {
  readonly #clock: Clock
  readonly #load: (key: K) => V | undefined
  /** The hot level. Like the warm level, it is ordered from least to most recently used. */
  readonly #hot = new BoundedMap<K, Entry<V>>(HOT.entries, (entry, key) => this.#warm.set(key, entry))
  readonly #warm = new BoundedMap<K, Entry<V>>(WARM.entries)
  readonly #use = { hot: 0, warm: 0, cold: 0 }

  /** @param load reads a value on a cache miss */
  constructor(clock: Clock, load: (key: K) => V | undefined) {
    this.#clock = clock
    this.#load = load
  }

  get(key: K): V | undefined {
    const now = this.#clock.monotonic()
    const hot = this.#hot.get(key)
    const entry = hot ?? this.#warm.get(key)
    const age = entry === undefined ? Number.POSITIVE_INFINITY : now - entry.used
    const isInMemory = entry !== undefined && age < WARM.lifetime
    const value = isInMemory ? entry.value : this.#load(key)
    if (value === undefined) return undefined
    this.#use[isInMemory ? (hot !== undefined && age < HOT.lifetime ? 'hot' : 'warm') : 'cold'] += 1
    this.set(key, value)
    return value
  }

  set(key: K, value: V): void {
    this.delete(key)
    this.#hot.set(key, { value, used: this.#clock.monotonic() })
  }

  delete(key: K): void {
    this.#hot.delete(key)
    this.#warm.delete(key)
  }

  /** Cache statistics: how many lookups were answered from the hot entries, from the warm entries, and from disk (`cold`). */
  use(): CacheStats {
    return { ...this.#use }
  }
}

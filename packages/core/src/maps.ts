/**
 * A map with a maximum size. When it is full, it evicts the entry that was set longest ago. Reading an entry does not delay
 * its eviction, so a peer cannot keep an entry alive by requesting it. Do not call `set` while iterating, because it moves
 * the entry to the end.
 */
export class BoundedMap<K, V> extends Map<K, V> {
  readonly #capacity: number
  readonly #onEvict: ((value: V, key: K) => void) | undefined

  /** @param onEvict is called just before an entry is evicted, but not for `delete` or `clear` */
  constructor(capacity: number, onEvict?: (value: V, key: K) => void) {
    super()
    this.#capacity = capacity
    this.#onEvict = onEvict
  }

  override set(key: K, value: V): this {
    this.delete(key)
    super.set(key, value)
    if (this.size <= this.#capacity) return this
    const [oldestKey, oldest] = this.entries().next().value as [K, V]
    this.#onEvict?.(oldest, oldestKey)
    this.delete(oldestKey)
    return this
  }
}

/** Returns the value of `key`, after setting it to the result of `create` if there is none. An existing entry does not move. */
export function getOrInsert<K, V>(
  map: { get(key: K): V | undefined; set(key: K, value: V): unknown },
  key: K,
  create: () => NoInfer<V>,
): V {
  let value = map.get(key)
  if (value === undefined) {
    value = create()
    map.set(key, value)
  }
  return value
}

/**
 * A map with a maximum size. When it is full, it evicts the entry that was set longest ago. Reading an entry does not delay
 * its eviction, so a peer cannot keep an entry alive by requesting it. Do not call `set` while iterating, because it moves
 * the entry to the end.
 */
export class BoundedMap<K, V> extends Map<K, V> {
  readonly #capacity: number

  constructor(capacity: number) {
    super()
    this.#capacity = capacity
  }

  override set(key: K, value: V): this {
    this.delete(key)
    super.set(key, value)
    if (this.size > this.#capacity) this.delete(this.keys().next().value as K)
    return this
  }
}

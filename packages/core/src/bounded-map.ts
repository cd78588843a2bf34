/**
 * A map with a capacity, beyond which it evicts the least recently set entry. Reading does not refresh an entry, so a
 * peer's requests cannot keep it alive. `set` moves the entry to the end, so do not call it while iterating.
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

import { AskeeError, type Milliseconds, toHex } from '@askee/core'
import { type Fragment, fragmentDhtKey } from './document.ts'
import { FRAGMENT_KINDS } from './kinds.ts'

export type FragmentErrorCode =
  'fragments/declined' | 'fragments/foreign' | 'fragments/stale' | 'fragments/too-many' | 'fragments/full'

/** Total memory for other nodes' fragments. */
export const MAX_STORED_FRAGMENT_BYTES = 4 * 1024 * 1024
/** Maximum number of fragments stored for one node: one of each of the three kinds, for up to two signing identities. */
const MAX_PER_NODE = 6

interface Entry {
  readonly fragment: Fragment
  readonly until: Milliseconds
}

/** In-memory store of other nodes' fragments. All times come from a monotonic clock. */
export class FragmentStore {
  readonly #entries = new Map<string, Entry>()
  #bytes = 0

  get count(): number {
    return this.#entries.size
  }

  get bytes(): number {
    return this.#bytes
  }

  /**
   * Stores a fragment for its lifetime, replacing an earlier version.
   * @throws AskeeError with a FragmentErrorCode, leaving the store unchanged
   */
  keep(fragment: Fragment, now: Milliseconds): void {
    this.expire(now)
    const address = toHex(fragmentDhtKey(fragment.owner, fragment.kind))
    const before = this.#entries.get(address)?.fragment
    // Reject a replay, which would keep the fragment alive without its owner.
    if (before !== undefined && before.at >= fragment.at) {
      const message = 'this computer already holds the same or a newer fragment of this owner'
      throw new AskeeError('fragments/stale', message)
    }
    const others = [...this.#entries.values()].filter(({ fragment: { node } }) => node === fragment.node)
    if (before?.node !== fragment.node && others.length >= MAX_PER_NODE) {
      throw new AskeeError('fragments/too-many', `expected at most ${MAX_PER_NODE} fragments of one computer`)
    }
    const size = fragment.bytes.byteLength
    this.#evictFor(size, size - (before?.bytes.byteLength ?? 0))
    this.#drop(address)
    this.#entries.set(address, { fragment, until: now + FRAGMENT_KINDS[fragment.kind].lifetime })
    this.#bytes += size
  }

  find(address: Uint8Array, now: Milliseconds): Uint8Array | undefined {
    const entry = this.#entries.get(toHex(address))
    return entry !== undefined && entry.until > now ? entry.fragment.bytes : undefined
  }

  /** Erases expired fragments. Returns the next expiry time, or undefined if the store is empty. */
  expire(now: Milliseconds): Milliseconds | undefined {
    let next: Milliseconds | undefined
    for (const [address, { until }] of this.#entries) {
      if (until > now) next = Math.min(next ?? until, until)
      else this.#drop(address)
    }
    return next
  }

  clear(): void {
    this.#entries.clear()
    this.#bytes = 0
  }

  /** If the store is full, evicts the largest fragment in favor of a smaller one, so that a few peers cannot fill the store. */
  #evictFor(size: number, growth: number): void {
    if (this.#bytes + growth <= MAX_STORED_FRAGMENT_BYTES) return
    const sizeOf = ([, { fragment }]: [string, Entry]): number => fragment.bytes.byteLength
    const largest = this.#entries.entries().reduce((a, b) => (sizeOf(b) > sizeOf(a) ? b : a))
    if (sizeOf(largest) <= size) throw new AskeeError('fragments/full', 'there is no room for more fragments')
    this.#drop(largest[0])
  }

  #drop(address: string): void {
    this.#bytes -= this.#entries.get(address)?.fragment.bytes.byteLength ?? 0
    this.#entries.delete(address)
  }
}

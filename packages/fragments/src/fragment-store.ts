import { AskeeError, type Milliseconds, toHex } from '@askee/core'
import { addressOf, type Fragment } from './document.ts'
import { FRAGMENT_KINDS } from './kinds.ts'

export type FragmentErrorCode =
  | 'fragments/declined'
  | 'fragments/foreign'
  | 'fragments/stale'
  | 'fragments/too-many'
  | 'fragments/full'

/** Memory that a node gives to all others together. */
export const MAX_HELD_BYTES = 4 * 1024 * 1024
/** Fragments of one node: two owners, for one that was restored there. */
const MAX_PER_NODE = 6

interface Held {
  readonly fragment: Fragment
  readonly until: Milliseconds
}

/** The fragments that one node keeps for others, in memory. Times are those of a clock that never goes back. */
export class Holdings {
  readonly #held = new Map<string, Held>()
  #bytes = 0

  get count(): number {
    return this.#held.size
  }

  get bytes(): number {
    return this.#bytes
  }

  /**
   * Keeps a fragment for its lifetime, in the place of an earlier one.
   * @throws AskeeError with a FragmentErrorCode; then nothing has changed
   */
  keep(fragment: Fragment, now: Milliseconds): void {
    this.expire(now)
    const address = toHex(addressOf(fragment.owner, fragment.kind))
    const before = this.#held.get(address)?.fragment
    // The same one again would live for ever without its owner.
    if (before !== undefined && before.at >= fragment.at) {
      throw new AskeeError(
        'fragments/stale',
        'this node already holds the same or a newer fragment of this owner',
      )
    }
    const others = [...this.#held.values()].filter(({ fragment: { node } }) => node === fragment.node)
    if (before?.node !== fragment.node && others.length >= MAX_PER_NODE) {
      throw new AskeeError('fragments/too-many', `expected at most ${MAX_PER_NODE} fragments of one node`)
    }
    const size = fragment.bytes.byteLength
    this.#makeRoom(size, size - (before?.bytes.byteLength ?? 0))
    this.#drop(address)
    this.#held.set(address, { fragment, until: now + FRAGMENT_KINDS[fragment.kind].lifetime })
    this.#bytes += size
  }

  /** The fragment at an address while it lives. */
  find(address: Uint8Array, now: Milliseconds): Uint8Array | undefined {
    const held = this.#held.get(toHex(address))
    return held !== undefined && held.until > now ? held.fragment.bytes : undefined
  }

  /** Erases what is over. @returns when the next one will be; undefined when nothing is left */
  expire(now: Milliseconds): Milliseconds | undefined {
    let next: Milliseconds | undefined
    for (const [address, { until }] of this.#held) {
      if (until > now) next = Math.min(next ?? until, until)
      else this.#drop(address)
    }
    return next
  }

  clear(): void {
    this.#held.clear()
    this.#bytes = 0
  }

  /** A larger one makes way: few strangers cannot fill it all. */
  #makeRoom(size: number, more: number): void {
    if (this.#bytes + more <= MAX_HELD_BYTES) return
    const sizes = [...this.#held].map(
      ([address, { fragment }]) => [fragment.bytes.byteLength, address] as const,
    )
    const [largest, address] = sizes.reduce((a, b) => (b[0] > a[0] ? b : a))
    if (largest <= size) throw new AskeeError('fragments/full', 'there is no room for more fragments')
    this.#drop(address)
  }

  #drop(address: string): void {
    this.#bytes -= this.#held.get(address)?.fragment.bytes.byteLength ?? 0
    this.#held.delete(address)
  }
}

import type { ContentRemoval } from './removal-event.ts'

/** A growable bit set of log entry indexes. */
export class EntryIndexSet {
  #bits = new Uint8Array(1024)

  add(position: number): void {
    const byte = Math.floor(position / 8)
    if (byte >= this.#bits.byteLength) {
      const grown = new Uint8Array(2 * (byte + 1))
      grown.set(this.#bits)
      this.#bits = grown
    }
    this.#bits[byte] = (this.#bits[byte] as number) | (1 << (position % 8))
  }

  has(position: number): boolean {
    return ((this.#bits[Math.floor(position / 8)] ?? 0) & (1 << (position % 8))) !== 0
  }
}

export type EffectiveRemoval = Exclude<ContentRemoval, { kind: 'cancelled' }>

/** Tracks which log entries are listed by a purge or erasure event, using two bits per entry. */
export class RemovedEntryTracker {
  readonly #covered = { purged: new EntryIndexSet(), erased: new EntryIndexSet() }
  /** The events of the newest purge or erasure. Their entries do not count as removed yet: a later event may cancel them. */
  #newest: { index: number; removal: EffectiveRemoval }[] = []
  readonly #from: number
  readonly #to: number

  /** Tracks only the entries with indexes from `from` up to, but not including, `to`. */
  constructor({ from, to }: { from: number; to: number } = { from: 0, to: Number.MAX_SAFE_INTEGER }) {
    this.#from = from
    this.#to = to
  }

  /** Records the purge or erasure event at `index`. Add all events in log order before calling `has`. */
  add(index: number, removal: ContentRemoval): void {
    if (removal.kind === 'cancelled') {
      if (this.#newest.some((event) => event.index === removal.cancels)) this.#newest = []
      return
    }
    if (!isSameRemoval(this.#newest[0]?.removal, removal)) this.#settle()
    this.#newest.push({ index, removal })
  }

  has(kind: 'purged' | 'erased', position: number): boolean {
    if (this.#newest.length > 0) this.#settle()
    return this.#covered[kind].has(position - this.#from)
  }

  #settle(): void {
    for (const { removal } of this.#newest) {
      const covered = this.#covered[removal.kind]
      for (const { first, last } of removal.ranges) {
        const end = Math.min(last, this.#to - 1)
        for (let at = Math.max(first, this.#from); at <= end; at++) covered.add(at - this.#from)
      }
    }
    this.#newest = []
  }
}

/** Whether two events are parts of one erasure. An erasure of more than 500 entries is logged in several events. */
export function isSameRemoval(before: EffectiveRemoval | undefined, next: EffectiveRemoval): boolean {
  return before?.kind === 'erased' && next.kind === 'erased' && before.request === next.request
}

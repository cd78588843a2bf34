import type { Digest } from '@askee/core'

export interface Entry {
  readonly name: string
  readonly version?: string | undefined
  readonly bytes: number
  /** Its place in the record, if it is a file. */
  readonly path?: string | undefined
  readonly sha256?: Digest
}

/** Counts entries, and keeps the first ones. */
export class Group {
  count = 0
  bytes = 0
  readonly entries: Entry[] = []
  readonly #maxEntries: number

  constructor(maxEntries = Number.POSITIVE_INFINITY) {
    this.#maxEntries = maxEntries
  }

  add(entry: Entry): void {
    this.count++
    this.bytes += entry.bytes
    if (this.entries.length < this.#maxEntries) this.entries.push(entry)
  }

  static join(groups: readonly Group[]): Group {
    const joined = new Group()
    for (const { count, bytes, entries } of groups) {
      joined.count += count
      joined.bytes += bytes
      for (const entry of entries) joined.entries.push(entry)
    }
    return joined
  }
}

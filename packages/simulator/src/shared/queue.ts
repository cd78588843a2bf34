/** Children per heap node. Four children are adjacent in memory, and make the heap half as high as a binary heap. */
const CHILDREN = 4
const FIRST_CAPACITY = 64

/**
 * A priority queue of events, ordered by time and then by insertion. It is a heap in typed arrays, so an event without
 * a payload takes 29 bytes and allocates no object.
 */
export class EventQueue {
  /** The time of each event, indexed by heap position. */
  #at = new Float64Array(FIRST_CAPACITY)
  #order = new Float64Array(FIRST_CAPACITY)
  #slot = new Int32Array(FIRST_CAPACITY)
  /** The kind of each event, indexed by the event's storage slot. An event keeps its slot while it moves within the heap. */
  #kind = new Uint8Array(FIRST_CAPACITY)
  #subject = new Int32Array(FIRST_CAPACITY)
  readonly #detail: unknown[] = []
  readonly #free: number[] = []
  #size = 0
  #count = 0

  /** The time of the event that `next` last removed. The following fields describe the same event. */
  at = 0
  kind = 0
  subject = 0
  detail: unknown

  get size(): number {
    return this.#size
  }

  add(at: number, kind: number, subject: number, detail?: unknown): void {
    if (this.#size === this.#at.length) this.#grow()
    const slot = this.#free.pop() ?? this.#size
    this.#kind[slot] = kind
    this.#subject[slot] = subject
    this.#detail[slot] = detail
    this.#rise(this.#size++, at, this.#count++, slot)
  }

  /** Removes the next event that is due by `until`. Returns false if there is none. */
  next(until: number): boolean {
    if (this.#size === 0 || (this.#at[0] as number) > until) return false
    const slot = this.#slot[0] as number
    this.at = this.#at[0] as number
    this.kind = this.#kind[slot] as number
    this.subject = this.#subject[slot] as number
    this.detail = this.#detail[slot]
    this.#detail[slot] = undefined
    this.#free.push(slot)
    const last = --this.#size
    if (last > 0)
      this.#sink(this.#at[last] as number, this.#order[last] as number, this.#slot[last] as number)
    return true
  }

  #rise(position: number, at: number, order: number, slot: number): void {
    let here = position
    while (here > 0) {
      const parent = (here - 1) >> 2
      if (!this.#isBefore(at, order, parent)) break
      this.#move(parent, here)
      here = parent
    }
    this.#put(here, at, order, slot)
  }

  #sink(at: number, order: number, slot: number): void {
    let here = 0
    for (;;) {
      const first = CHILDREN * here + 1
      if (first >= this.#size) break
      let least = first
      const end = Math.min(first + CHILDREN, this.#size)
      for (let child = first + 1; child < end; child++) {
        if (this.#isBefore(this.#at[child] as number, this.#order[child] as number, least)) least = child
      }
      if (this.#isBefore(at, order, least)) break
      this.#move(least, here)
      here = least
    }
    this.#put(here, at, order, slot)
  }

  #isBefore(at: number, order: number, position: number): boolean {
    const other = this.#at[position] as number
    return at < other || (at === other && order < (this.#order[position] as number))
  }

  #move(from: number, to: number): void {
    this.#put(to, this.#at[from] as number, this.#order[from] as number, this.#slot[from] as number)
  }

  #put(position: number, at: number, order: number, slot: number): void {
    this.#at[position] = at
    this.#order[position] = order
    this.#slot[position] = slot
  }

  #grow(): void {
    const length = 2 * this.#at.length
    const grown = <T extends Float64Array | Int32Array | Uint8Array>(next: T, old: T): T => {
      next.set(old)
      return next
    }
    this.#at = grown(new Float64Array(length), this.#at)
    this.#order = grown(new Float64Array(length), this.#order)
    this.#slot = grown(new Int32Array(length), this.#slot)
    this.#kind = grown(new Uint8Array(length), this.#kind)
    this.#subject = grown(new Int32Array(length), this.#subject)
  }
}

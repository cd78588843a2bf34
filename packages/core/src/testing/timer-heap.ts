interface Timer {
  readonly at: number
  readonly order: number
  callback: () => void
}

const CANCELLED = (): void => {}

/** A binary heap of timers, ordered by time and then by insertion. */
export class TimerHeap {
  readonly #heap: Timer[] = []
  #count = 0

  /** Adds a timer, and returns a function that cancels it. */
  add(at: number, callback: () => void): () => void {
    const timer = { at, order: this.#count++, callback }
    let here = this.#heap.length
    while (here > 0) {
      const parent = this.#heap[(here - 1) >> 1] as Timer
      if (!isBefore(timer, parent)) break
      this.#heap[here] = parent
      here = (here - 1) >> 1
    }
    this.#heap[here] = timer
    return () => {
      timer.callback = CANCELLED
    }
  }

  /** Removes and returns the first timer that is due by `end`. */
  takeDue(end: number): Timer | undefined {
    for (let first = this.#heap[0]; first !== undefined && first.at <= end; first = this.#heap[0]) {
      this.#removeFirst()
      if (first.callback !== CANCELLED) return first
    }
    return undefined
  }

  #removeFirst(): void {
    const heap = this.#heap
    const last = heap.pop() as Timer
    if (heap.length === 0) return
    let here = 0
    for (let child = 1; child < heap.length; child = 2 * here + 1) {
      if (child + 1 < heap.length && isBefore(heap[child + 1] as Timer, heap[child] as Timer)) child++
      if (isBefore(last, heap[child] as Timer)) break
      heap[here] = heap[child] as Timer
      here = child
    }
    heap[here] = last
  }
}

function isBefore(a: Timer, b: Timer): boolean {
  return a.at < b.at || (a.at === b.at && a.order < b.order)
}

const OPEN = 0
const SUBMITTING = 1
const STOPPING = 2

/**
 * Keeps a job's thread from being ended in the middle of a submission. The campaign would then appear after the job has
 * stopped, too late to be cancelled with it. Both threads wrap the same memory.
 */
export class StopGate {
  readonly memory: SharedArrayBuffer
  readonly #state: Int32Array

  constructor(memory = new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT)) {
    this.memory = memory
    this.#state = new Int32Array(memory)
  }

  /** @returns whether the submission may be sent */
  enter(): boolean {
    return Atomics.compareExchange(this.#state, 0, OPEN, SUBMITTING) !== STOPPING
  }

  /** @returns whether the thread may continue */
  leave(): boolean {
    return Atomics.compareExchange(this.#state, 0, SUBMITTING, OPEN) !== STOPPING
  }

  /** Forbids further submissions. @returns whether one is under way */
  close(): boolean {
    return Atomics.exchange(this.#state, 0, STOPPING) === SUBMITTING
  }
}

import type { Clock, Milliseconds, Timestamp } from '@askee/core'
import { BaseTimers, type VirtualTime } from '@askee/core/testing'

/**
 * The clocks and the event loop of one simulated process. It can be suspended, overloaded and killed. Like Node, it runs the
 * timers that are due before the input that has arrived, so after a stall a timeout fires although its response is waiting.
 */
export class SimulatedProcess extends BaseTimers implements Clock {
  isAlive = true
  /** The time that each callback takes. It is 0 unless the process is short of CPU. */
  callbackTime: Milliseconds = 0
  readonly #time: VirtualTime
  readonly #clock: Clock
  readonly #minPeriod: Milliseconds
  readonly #timers: (() => void)[] = []
  readonly #inputs: (() => void)[] = []
  /** The rest of the current turn of the event loop, in reverse order. */
  #turn: (() => void)[] = []
  #suspensions = 0
  #isBusy = false

  /**
   * @param clock the clocks of the process's machine
   * @param minPeriod periodic timers fire at most this often, so that hours of virtual time stay cheap
   */
  constructor(time: VirtualTime, clock: Clock, minPeriod: Milliseconds) {
    super()
    this.#time = time
    this.#clock = clock
    this.#minPeriod = minPeriod
  }

  now(): Timestamp {
    return this.#clock.now()
  }

  monotonic(): Milliseconds {
    return this.#clock.monotonic()
  }

  /** Whether callbacks run as soon as they are due. */
  get isResponsive(): boolean {
    return this.isAlive && this.#suspensions === 0 && this.callbackTime === 0 && !this.#isBusy
  }

  after(delay: Milliseconds, callback: () => void): () => void {
    const wait = Math.max(1, Math.ceil(delay))
    const due = this.monotonic() + wait
    let isCancelled = false
    const run = (): void => {
      if (isCancelled) return
      // The monotonic clock may have stopped while the machine slept.
      if (this.monotonic() < due) cancel = this.#time.after(due - this.monotonic(), fire)
      else callback()
    }
    const fire = (): void => this.#dispatch(this.#timers, run)
    let cancel = this.#time.after(wait, fire)
    return () => {
      isCancelled = true
      cancel()
    }
  }

  override every(period: Milliseconds, callback: () => void): () => void {
    return super.every(Math.max(period, this.#minPeriod), callback)
  }

  /** Delivers input to the process: a message, the end of a task or a user's command. */
  deliver(callback: () => void): void {
    this.#dispatch(this.#inputs, callback)
  }

  /** Stops the event loop until the returned function is called. */
  suspend(): () => void {
    this.#suspensions++
    return () => {
      this.#suspensions--
      this.#schedule()
    }
  }

  #dispatch(queue: (() => void)[], callback: () => void): void {
    if (this.isResponsive) callback()
    else if (this.isAlive) {
      queue.push(callback)
      this.#schedule()
    }
  }

  #schedule(): void {
    if (this.#isBusy || this.#suspensions > 0) return
    this.#isBusy = true
    this.#time.after(this.callbackTime, () => this.#runNext())
  }

  #runNext(): void {
    this.#isBusy = false
    if (!this.isAlive || this.#suspensions > 0) return
    if (this.#turn.length === 0) this.#turn = [...this.#timers.splice(0), ...this.#inputs.splice(0)].reverse()
    const callback = this.#turn.pop()
    if (callback === undefined) return
    this.#schedule()
    callback()
  }
}

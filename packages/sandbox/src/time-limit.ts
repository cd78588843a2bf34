import type { Milliseconds, Timers } from '@askee/core'

const MIN_POLL: Milliseconds = 10
const MIN_FROZEN_POLL: Milliseconds = 1000
const MAX_POLL: Milliseconds = 10_000
/** A runner that uses no CPU time for this many consecutive polls is considered hung, and its task is ended. */
const MAX_IDLE_POLLS = 30

export interface CpuTimeLimiterInit {
  readonly limit: Milliseconds
  /** CPU time of the task so far. */
  used(): Promise<Milliseconds>
  isFrozen(): boolean
  onExceeded(message: string): void
}

/**
 * Enforces a task's CPU time limit by polling. Each poll is scheduled for the earliest time at which the limit could be reached.
 * Polling continues while the task is frozen: the governor throttles by freezing several times a second, and a timer that
 * restarted at each thaw would never fire.
 */
export class CpuTimeLimiter {
  readonly #timers: Timers
  readonly #init: CpuTimeLimiterInit
  #used: Milliseconds = 0
  #idlePolls = 0
  #cancel = (): void => {}

  constructor(timers: Timers, init: CpuTimeLimiterInit) {
    this.#timers = timers
    this.#init = init
  }

  start(): void {
    let isStopped = false
    const delay = Math.min(
      MAX_POLL,
      Math.max(this.#init.isFrozen() ? MIN_FROZEN_POLL : MIN_POLL, this.#init.limit - this.#used),
    )
    const cancelTimer = this.#timers.after(delay, async () => {
      const used = await this.#init.used()
      if (!isStopped) this.#check(used)
    })
    this.#cancel = () => {
      isStopped = true
      cancelTimer()
    }
  }

  stop(): void {
    this.#cancel()
  }

  #check(used: Milliseconds): void {
    const { limit, isFrozen, onExceeded } = this.#init
    this.#idlePolls = used > this.#used || isFrozen() ? 0 : this.#idlePolls + 1
    this.#used = used
    if (used >= limit) onExceeded(`expected an end within ${limit} ms of CPU time`)
    else if (this.#idlePolls >= MAX_IDLE_POLLS) onExceeded('the task neither ends nor uses CPU time')
    else this.start()
  }
}

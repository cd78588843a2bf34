import type { Milliseconds, Timers } from '@askee/core'

const MIN_POLL: Milliseconds = 10
const MAX_POLL: Milliseconds = 10_000
/** A runner that hangs uses no CPU time, so it would never reach its limit. Even the lowest priority gets some between polls. */
const MAX_IDLE_POLLS = 30

export interface TimeLimitInit {
  readonly limit: Milliseconds
  /** CPU time of the task so far. */
  used(): Promise<Milliseconds>
  onExceeded(message: string): void
}

/** Enforces a task's limit of CPU time by polling, no earlier than the limit could have been reached. */
export class TimeLimit {
  readonly #timers: Timers
  readonly #init: TimeLimitInit
  #used: Milliseconds = 0
  #idlePolls = 0
  #cancel = (): void => {}

  constructor(timers: Timers, init: TimeLimitInit) {
    this.#timers = timers
    this.#init = init
  }

  start(): void {
    this.stop()
    let isStopped = false
    const delay = Math.min(MAX_POLL, Math.max(MIN_POLL, this.#init.limit - this.#used))
    const cancelTimer = this.#timers.after(delay, async () => {
      const used = await this.#init.used()
      if (!isStopped) this.#check(used)
    })
    this.#cancel = () => {
      isStopped = true
      cancelTimer()
    }
  }

  /** Stops polling. Called when the task is frozen or has ended. */
  stop(): void {
    this.#cancel()
  }

  #check(used: Milliseconds): void {
    const { limit, onExceeded } = this.#init
    this.#idlePolls = used > this.#used ? 0 : this.#idlePolls + 1
    this.#used = used
    if (used >= limit) onExceeded(`expected an end within ${limit} ms of CPU time`)
    else if (this.#idlePolls >= MAX_IDLE_POLLS) onExceeded('the task neither ends nor uses CPU time')
    else this.start()
  }
}

import type { Milliseconds, Timers } from '@askee/core'

const MIN_POLL: Milliseconds = 10
const MIN_FROZEN_POLL: Milliseconds = 1000
const MAX_POLL: Milliseconds = 10_000
/** A runner that uses no CPU time for this many consecutive polls is considered hung, and its task is ended. */
const MAX_IDLE_POLLS = 30

interface CpuTimeLimit {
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
 * @returns a function that stops the polling
 */
export function limitCpuTime(
  timers: Timers,
  { limit, used, isFrozen, onExceeded }: CpuTimeLimit,
): () => void {
  let before: Milliseconds = 0
  let idlePolls = 0
  let isStopped = false
  const schedule = () =>
    timers.after(Math.min(MAX_POLL, Math.max(isFrozen() ? MIN_FROZEN_POLL : MIN_POLL, limit - before)), poll)
  const poll = async (): Promise<void> => {
    const total = await used()
    if (isStopped) return
    idlePolls = total > before || isFrozen() ? 0 : idlePolls + 1
    before = total
    if (total >= limit) onExceeded(`expected an end within ${limit} ms of CPU time`)
    else if (idlePolls >= MAX_IDLE_POLLS) onExceeded('the task neither ends nor uses CPU time')
    else cancel = schedule()
  }
  let cancel = schedule()
  return () => {
    isStopped = true
    cancel()
  }
}

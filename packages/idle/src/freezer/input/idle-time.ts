import type { Clock, Milliseconds, Timers, Timestamp } from '@askee/core'
import type { InputSource } from './source.ts'

/** How often the idle time is polled. This bounds the delay between user input and the freeze. */
const POLL_INTERVAL: Milliseconds = 50
/** Differences in the reported idle time up to this size are ignored, because the Windows clock ticks only every 16 ms. */
const TOLERANCE: Milliseconds = 40

export interface IdleTimeComponents {
  readonly clock: Clock
  readonly timers: Timers
  /** Returns the time since the last user input, or null if the system has stopped reporting it. */
  readonly idleTime: () => Promise<Milliseconds | null>
}

/** Detects user input by polling the system's idle time, from each call of `listen` until the next input. */
export function pollIdleTime(
  { clock, timers, idleTime }: IdleTimeComponents,
  onInput: (at: Timestamp) => void,
  onLost: () => void,
): InputSource {
  /** Input before this time is ignored: it was already reported, or occurred before polling began. */
  let reportedUntil = clock.monotonic()
  let isArmed = false
  const poll = async (): Promise<void> => {
    const asked = clock.monotonic()
    const idle = await idleTime()
    if (idle === null) return onLost()
    if (asked - idle <= reportedUntil + TOLERANCE) return void timers.after(POLL_INTERVAL, () => void poll())
    isArmed = false
    reportedUntil = clock.monotonic() - idle
    onInput(clock.now() - Math.round(idle))
  }
  return {
    listen() {
      if (isArmed) return
      isArmed = true
      void poll()
    },
  }
}

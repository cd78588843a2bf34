import type { Clock, Milliseconds, Timers, Timestamp } from '@askee/core'
import type { InputSource } from './source.ts'

/** Input freezes tasks at most this much later. */
const POLL_INTERVAL: Milliseconds = 50
/** Covers the coarse clock behind the idle time, which ticks every 16 ms on Windows. */
const TOLERANCE: Milliseconds = 40

export interface IdleTimeComponents {
  readonly clock: Clock
  readonly timers: Timers
  /** Time since the last input; null once that is no longer known. */
  readonly idleTime: () => Promise<Milliseconds | null>
}

/** Detects input on systems that report only the time since the last one. It polls only while it is armed. */
export function pollIdleTime(
  { clock, timers, idleTime }: IdleTimeComponents,
  onInput: (at: Timestamp) => void,
  onLost: () => void,
): InputSource {
  /** Input before this time has been reported, or predates the source. */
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

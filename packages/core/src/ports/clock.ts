import type { Milliseconds, Timestamp } from '../ids.ts'

export interface Clock {
  /** Wall-clock time. It may jump when the user or a time server sets the clock. */
  now(): Timestamp
  /** Monotonic time with an arbitrary origin, for durations and deadlines. */
  monotonic(): Milliseconds
}

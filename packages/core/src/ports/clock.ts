import type { Milliseconds, Timestamp } from '../ids.ts'

export interface Clock {
  /** Wall-clock time. It may jump when the user or a time server sets the clock. */
  now(): Timestamp
  /** Monotonic time with an arbitrary origin, for durations and deadlines. */
  monotonic(): Milliseconds
  /** Without a guard, every reading of the wall clock is taken as right. */
  readonly guard?: ClockGuard
}

/** Compares the wall clock with its earlier readings, also those before a restart (STO-3). */
export interface ClockGuard {
  /** The wall-clock time. After an implausible jump, it is the time before the jump plus the running time since. */
  reached(): Timestamp
  /**
   * Returns a time for each key that began at the key's first use, and is never set back. Forgets all other keys.
   * @param keys each with the time of its creation, before which its time does not begin
   */
  track(keys: readonly (readonly [key: string, created: Timestamp])[]): ReadonlyMap<string, Timestamp>
}

/** The time for whatever cannot be undone, such as a deletion. It ignores an implausible jump ahead. */
export function confirmedTime(clock: Pick<Clock, 'now' | 'guard'>): Timestamp {
  return Math.min(clock.now(), clock.guard?.reached() ?? Number.POSITIVE_INFINITY)
}

/** Whether a deadline has passed only by a clock that has jumped implausibly far ahead. */
export function isExpiryInDoubt(clock: Pick<Clock, 'now' | 'guard'>, deadline: Timestamp): boolean {
  return clock.now() >= deadline && confirmedTime(clock) < deadline
}

import type { Clock } from './ports/clock.ts'

const MAX_DUTY_CYCLE = 0.01

/** Wraps a periodic, blocking save. Calls are skipped so that it takes at most 1 % of the time, however slow the disk is. */
export function limitDutyCycle(clock: Clock, save: () => void): () => void {
  let dueAt = Number.NEGATIVE_INFINITY
  return () => {
    const start = clock.monotonic()
    if (start < dueAt) return
    save()
    dueAt = start + (clock.monotonic() - start) / MAX_DUTY_CYCLE
  }
}

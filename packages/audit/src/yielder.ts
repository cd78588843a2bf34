import type { Timers } from '@askee/core'

/**
 * How many units of work run before yielding to the event loop. A unit, such as decrypting one event, takes 40 µs on an
 * idle machine and ten times that under load. This bounds the delay of urgent work, such as a revocation.
 */
export const UNITS_PER_TURN = 8
/** The `Yielder` cost of verifying one signature. */
export const SIGNATURE_UNITS = 3

export interface YielderComponents {
  readonly timers: Timers
  /** Aborts the work, which then rejects with the signal's reason. */
  readonly signal?: AbortSignal
}

/** Cooperatively yields to the event loop during long work, based on counted units rather than time. */
export interface Yielder {
  /** Counts work and yields after every `UNITS_PER_TURN` units. Other writes may run then, so keep no cursor open. */
  spend(units: number): Promise<void>
}

export function createYielder({ timers, signal }: YielderComponents): Yielder {
  let spent = 0
  return {
    async spend(units) {
      signal?.throwIfAborted()
      spent += units
      if (spent < UNITS_PER_TURN) return
      spent = 0
      await timers.sleep(0, signal)
    },
  }
}

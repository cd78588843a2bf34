import type { Timers } from '@askee/core'

/**
 * Work units per event-loop turn. A unit, such as decrypting one content, takes 40 µs on an idle machine and
 * ten times that under load. This bounds the delay of urgent work, such as killing tasks after a revocation.
 */
export const UNITS_PER_TURN = 8
/** The cost of verifying one signature. */
export const SIGNATURE_UNITS = 3

export interface YielderComponents {
  readonly timers: Timers
  /** Aborts the work, which then rejects with the signal's reason. */
  readonly signal?: AbortSignal
}

/** Cooperatively yields to the event loop during long work, based on counted units rather than time. */
export interface Yielder {
  /** Counts work and yields when a turn is used up. Hold no database cursor across it: other writes may run. */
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

import type { Timers } from '@askee/core'

/**
 * How many units of work run before yielding to the event loop. A unit, such as decrypting one event, takes 40 µs on an idle
 * machine and ten times as long under load. Yielding this often keeps urgent work, such as a revocation, from waiting long.
 */
export const WORK_UNITS_PER_YIELD = 8
/** The cost of verifying one signature, in the work units of `EventLoopYielder`. */
export const SIGNATURE_CHECK_WORK_UNITS = 3

export interface YielderComponents {
  readonly timers: Timers
  /** Aborts the work, which then rejects with the signal's reason. */
  readonly signal?: AbortSignal
}

/** Cooperatively yields to the event loop during long work, based on counted units rather than time. */
export interface EventLoopYielder {
  /**
   * Counts work, and yields to the event loop after every `WORK_UNITS_PER_YIELD` units. Other code may write to the database
   * meanwhile, so keep no database cursor open across this call.
   */
  spend(units: number): Promise<void>
}

export function createEventLoopYielder({ timers, signal }: YielderComponents): EventLoopYielder {
  let spent = 0
  return {
    async spend(units) {
      signal?.throwIfAborted()
      spent += units
      if (spent < WORK_UNITS_PER_YIELD) return
      spent = 0
      await timers.sleep(0, signal)
    },
  }
}

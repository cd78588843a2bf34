import type { Milliseconds } from '@askee/core'

/** State of the CPU throttle: the remaining CPU time, and whether tasks are paused until it is replenished. */
export interface Pace {
  /** Remaining CPU time. Negative if the tasks have used too much. */
  readonly credit: Milliseconds
  readonly stands: boolean
}

/** Maximum credit, which bounds bursts. */
const MOST: Milliseconds = 100

export const FRESH_PACE: Pace = { credit: 0, stands: false }

/**
 * Advances the CPU throttle, a token bucket over measured CPU time. Excess use in one period is repaid in the following
 * ones, so the average is correct even if a timer fires late.
 *
 * @param elapsed time since the last call
 *
 * @param spent CPU time that the tasks used during that time
 *
 * @param processors average number of cores that they may use; may be fractional
 */
export function nextPace(
  { credit }: Pace,
  elapsed: Milliseconds,
  spent: Milliseconds,
  processors: number,
): Pace {
  const left = Math.min(MOST * processors, credit + elapsed * processors - spent)
  return { credit: left, stands: left <= 0 }
}

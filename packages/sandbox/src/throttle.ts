import type { Milliseconds } from '@askee/core'

/** State of the CPU throttle: the remaining CPU time, and whether tasks are paused until it is replenished. */
export interface ThrottleState {
  /** Remaining CPU time. Negative if the tasks have used too much. */
  readonly credit: Milliseconds
  readonly stands: boolean
}

/** Maximum credit, which bounds bursts. */
const MAX_CREDIT: Milliseconds = 100

export const INITIAL_THROTTLE: ThrottleState = { credit: 0, stands: false }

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
export function nextThrottleState(
  { credit }: ThrottleState,
  elapsed: Milliseconds,
  spent: Milliseconds,
  processors: number,
): ThrottleState {
  const left = Math.min(MAX_CREDIT * processors, credit + elapsed * processors - spent)
  return { credit: left, stands: left <= 0 }
}

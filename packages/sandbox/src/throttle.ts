import type { Milliseconds } from '@askee/core'

/** State of the CPU throttle: how much CPU time the tasks may still use, and whether they are paused because none is left. */
export interface ThrottleState {
  /** Remaining CPU time. Negative if the tasks have used too much. */
  readonly credit: Milliseconds
  readonly stands: boolean
}

/** Maximum credit, which bounds bursts. */
const MAX_CREDIT: Milliseconds = 100

export const INITIAL_THROTTLE_STATE: ThrottleState = { credit: 0, stands: false }

/**
 * Advances the CPU throttle, a token bucket over measured CPU time. If the tasks use too much in one period, they get less in the
 * following periods. The average is therefore correct even if a timer fires late.
 *
 * @param elapsed time since the last call
 * @param spent CPU time that the tasks used during that time
 * @param processors average number of cores that the tasks may use; may be fractional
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

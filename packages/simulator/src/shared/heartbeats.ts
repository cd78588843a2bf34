import type { Milliseconds } from '@askee/core'
import { heartbeatInterval } from '@askee/requester/machines'

/** Five times the real default, which saves events. The difference matters only when a machine goes silent. */
const MIN_INTERVAL: Milliseconds = 5000

export interface HeartbeatTiming {
  readonly interval: Milliseconds
  /** A volunteer counts as unreachable after this long without a message. */
  readonly silence: Milliseconds
}

/** The timing that the product would choose if all of a project's volunteers were online. */
export function heartbeatTimingOf(volunteers: number): HeartbeatTiming {
  const paced = heartbeatInterval(volunteers, 0)
  return { interval: Math.max(MIN_INTERVAL, paced), silence: 5 * MIN_INTERVAL + 2 * paced }
}

import type { Clock, Milliseconds } from '@askee/core'
import type { WorkerStatus } from '@askee/worker'

/** How long the machine stays awake after its last task. An idle machine could otherwise sleep between two tasks. */
const LINGER: Milliseconds = 60_000

/** Returns a function to poll. It returns whether the worker has computed recently. */
export function createRecentWorkDetector(
  clock: Clock,
  status: () => Pick<WorkerStatus, 'completed'> & { readonly leases: readonly { readonly state: string }[] },
): () => boolean {
  let seen = 0
  let workedAt = Number.NEGATIVE_INFINITY
  return () => {
    const { leases, completed } = status()
    // Short tasks can start and end between two polls.
    if (completed > seen || leases.some(({ state }) => state === 'running' || state === 'fetching'))
      workedAt = clock.monotonic()
    seen = completed
    return clock.monotonic() - workedAt < LINGER
  }
}

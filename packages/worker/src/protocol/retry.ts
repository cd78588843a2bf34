import { refusalCodeOf } from '@askee/compute-protocol/refusal'
import type { WorkerContext } from '../context.ts'

/** Error codes of a requester that is reachable but overloaded. */
const BUSY_CODES: ReadonlySet<string> = new Set(['mesh/timeout', 'mesh/rate-limited', 'compute/busy'])
const MAX_RETRIES = 5

/** Calls `request`, and repeats it with exponential backoff and jitter while the requester is overloaded. */
export async function retryWhileBusy(
  { timers, random, init, stopping }: WorkerContext,
  request: () => Promise<void>,
): Promise<void> {
  const signal = stopping()
  for (let retries = 0; ; retries++) {
    try {
      return await request()
    } catch (error) {
      if (retries === MAX_RETRIES || !BUSY_CODES.has(refusalCodeOf(error))) throw error
      const delay = init.retryDelay * 2 ** retries
      await timers.sleep(delay + random.below(delay), signal)
    }
  }
}
